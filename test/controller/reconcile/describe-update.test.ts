import type { KubernetesObject } from "@kubernetes/client-node";
import { describe, expect, it } from "vitest";
import { desiredObjects } from "../../../src/controller/manifests/desired-objects.ts";
import { describeUpdate } from "../../../src/controller/reconcile/describe-update.ts";
import type { PaxosClusterSpec } from "../../../src/controller/resource/paxos-cluster.ts";
import { applied, resource } from "../plan/resource.ts";

const setOf = (spec: Partial<PaxosClusterSpec>): KubernetesObject => {
  const set = desiredObjects(resource(spec), spec.replicas ?? 3).find(({ kind }) => kind === "StatefulSet");
  if (set === undefined) throw new Error("there is no StatefulSet");
  return set;
};
/** Describes the update from one spec to another. */
const update = (
  before: Partial<PaxosClusterSpec>,
  after: Partial<PaxosClusterSpec>,
  managed: object | null = null,
): string => {
  const live = applied(setOf(before), "uid");
  if (managed !== null)
    live.metadata = {
      ...live.metadata,
      managedFields: [{ manager: "synod-controller", operation: "Apply", fieldsV1: managed }],
    };
  return describeUpdate(setOf(after), live);
};

describe("the description of an update", () => {
  it.each<[string, Partial<PaxosClusterSpec>, Partial<PaxosClusterSpec>, string]>([
    [
      "the image",
      { image: "synod:1" },
      { image: "synod:2" },
      "spec.template.spec.containers[synod].image synod:1 → synod:2",
    ],
    ["the size", { replicas: 3 }, { replicas: 5 }, "spec.replicas 3 → 5"],
    [
      "an argument",
      { logLevel: "info" },
      { logLevel: "debug" },
      "spec.template.spec.containers[synod].args[12] info → debug",
    ],
    [
      "a quantity, but not one in another notation",
      { resources: { limits: { cpu: "1000m", memory: "1Gi" } } },
      { resources: { limits: { cpu: "1", memory: "2Gi" } } },
      "spec.template.spec.containers[synod].resources.limits.memory 1Gi → 2Gi",
    ],
    ["a new field", {}, { priorityClassName: "high" }, "spec.template.spec.priorityClassName high"],
    [
      "a new map",
      {},
      { affinity: { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [] } } },
      "spec.template.spec.affinity.nodeAffinity added",
    ],
    ["a list of another length", {}, { timings: { heartbeatMs: 50 } }, "spec.template.spec.containers[synod].args"],
    [
      "a name with dots",
      { podAnnotations: { "a.b/c": "1" } },
      { podAnnotations: { "a.b/c": "2" } },
      "spec.template.metadata.annotations[a.b/c] 1 → 2",
    ],
    ["nothing", { image: "synod:1" }, { image: "synod:1" }, ""],
  ])("names the change: %s", (_, before, after, description) => {
    expect(update(before, after)).toBe(description);
  });

  it("names the removed fields that the controller had set", () => {
    const podSpec = {
      "f:priorityClassName": {},
      "f:containers": {
        'k:{"name":"synod"}': { ".": {}, "f:image": {}, "f:tty": {} },
        'k:{"name":"old"}': { ".": {} },
      },
    };
    const managed = { "f:spec": { "f:replicas": {}, "f:template": { "f:spec": podSpec } } };
    expect(update({ priorityClassName: "high" }, {}, managed)).toBe(
      "spec.template.spec.priorityClassName removed, spec.template.spec.containers[synod].tty removed, spec.template.spec.containers[old] removed",
    );
  });

  it("limits the fields and their values to the size of an Event", () => {
    const many = (value: string): Partial<PaxosClusterSpec> => ({
      podAnnotations: Object.fromEntries(["a", "b", "c", "d", "e", "f", "g"].map((name) => [name, value.repeat(300)])),
    });
    const description = update(many("x"), many("y"));
    expect(description).toMatch(/^spec\.template\.metadata\.annotations\.a x{119}… → y{119}…, /);
    expect(description).toMatch(/annotations\.b x+… → y+…, 5 more$/);
    expect(description.length).toBeLessThan(1_000);
  });
});
