import { describe, expect, it } from "vitest";
import { isExposed, keptMetadata, protection } from "../../../src/controller/manifests/kept-objects.ts";
import { memberLabels } from "../../../src/controller/manifests/labels.ts";

const INSTANCE = "app.kubernetes.io/instance";

describe("an object that outlives its PaxosCluster", () => {
  it("does not have the label with which Argo CD marks its own objects", () => {
    const { labels, annotations } = keptMetadata("demo");
    expect(labels).not.toHaveProperty([INSTANCE]);
    expect(labels).toMatchObject({ "synod.dev/cluster": "demo", "app.kubernetes.io/name": "synod" });
    expect(annotations["argocd.argoproj.io/sync-options"]).toBe("Prune=false,Delete=false");
  });

  it.each([
    ["a new claim", memberLabels("demo"), true],
    ["one that is protected already", keptMetadata("demo").labels, false],
    ["one that somebody labelled again", { ...keptMetadata("demo").labels, [INSTANCE]: "demo" }, false],
    ["a claim from a repository that Argo CD syncs", { [INSTANCE]: "demo" }, false],
    ["an object without labels", undefined, false],
  ])("is labelled once: %s", (_, labels, exposed) => {
    expect(isExposed("demo", { metadata: labels === undefined ? {} : { labels } })).toBe(exposed);
  });

  it("loses the label with a merge patch", () => {
    expect(protection("demo")).toMatchObject({ labels: { [INSTANCE]: null, "synod.dev/cluster": "demo" } });
  });
});
