import { describe, expect, it } from "vitest";
import { asArgoCd, superfluous } from "../support/argo-cd.ts";
import { byKind, HAS_HELM, only, render } from "./helm.ts";

describe.skipIf(!HAS_HELM)("the chart as an Application of Argo CD (needs helm)", () => {
  it("syncs the CRD and the PaxosCluster itself, and waits for the cluster afterwards", () => {
    const { synced, hooks } = asArgoCd(render());
    expect(synced.map(({ kind }) => kind)).toEqual(
      expect.arrayContaining(["CustomResourceDefinition", "PaxosCluster"]),
    );
    expect(hooks["Pod/synod-await-cluster"]).toEqual(["PostSync"]);
  });

  it("has everything that the upgrade of the CRD needs before the first sync", () => {
    const objects = render();
    const { hooks } = asArgoCd(objects);
    const job = byKind(objects, "Pod").findLast(({ metadata }) => hooks[`Pod/${metadata.name}`]?.includes("PreSync"));
    const { serviceAccountName, volumes } = job?.["spec"] ?? {};
    expect(hooks).toMatchObject({
      [`ServiceAccount/${serviceAccountName}`]: ["PreSync"],
      [`ConfigMap/${volumes[0].configMap.name}`]: ["PreSync"],
    });
  });

  it.each(["CustomResourceDefinition", "PaxosCluster"])("does not prune the %s when the chart loses it", (kind) => {
    const object = only(render(), kind);
    // Argo CD sets its label on everything that it syncs.
    const live = { ...object, metadata: { ...object.metadata, labels: { "app.kubernetes.io/instance": "synod" } } };
    expect(superfluous("synod", [], [live])).toEqual([{ object: `${kind}/${object.metadata.name}`, pruned: false }]);
  });
});
