import { describe, expect, it } from "vitest";
import type { Observed, ObservedNode } from "../../../src/controller/plan/observed.ts";
import type { PaxosClusterSpec } from "../../../src/controller/resource/paxos-cluster.ts";
import { condition, message, nodes, observe, pod } from "./observation.ts";

/** `zones` has the zone of each node, and `places` the node of each member. */
function placed(zones: string, places: string): Observed {
  const pods = [...places].map((number, ordinal) => pod(ordinal, { node: `node-${number}` }));
  return observe({ spec: { replicas: pods.length } }, { nodes: nodes(zones), pods });
}

describe("the condition Spread", () => {
  it.each([
    ["aaabc", "034", "True AsExpected", "survives"],
    ["aaabc", "013", "False PoorlySpread", "the zone"],
    ["aaabc", "01234", "False PoorlySpread", "the zone"],
    ["aaabc", "01334", "True AsExpected", "survives"],
    ["aab", "012", "True AsExpected", "too few"],
    ["aab", "002", "False PoorlySpread", "the node"],
    ["abc", "0012", "True AsExpected", "too few"],
    ["abc", "0", "True AsExpected", "too few"],
    ["---", "012", "True AsExpected", "survives"],
    ["---", "001", "False PoorlySpread", "the node"],
    ["-", "000", "True AsExpected", "too few"],
  ])("with nodes in the zones %s and members on the nodes %s is %s", (zones, places, expected, text) => {
    expect(message(placed(zones, places), "Spread")).toContain(text);
    expect(condition(placed(zones, places), "Spread")).toBe(expected);
  });

  it("names the zone and the member to move", () => {
    expect(message(placed("aaabc", "013"), "Spread")).toMatch(/zone a .* demo-0, demo-1\. Move demo-1/);
  });

  const taints = [{ key: "gpu", value: "yes", effect: "NoSchedule" }];
  const zones = (operator: string, ...values: string[]): Partial<PaxosClusterSpec> => {
    const nodeSelectorTerms = [{ matchExpressions: [{ key: "topology.kubernetes.io/zone", operator, values }] }];
    return { affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } } };
  };

  it.each<[string, string, Partial<ObservedNode>, Partial<PaxosClusterSpec>]>([
    ["True", "is cordoned", { cordoned: true }, {}],
    ["True", "is dead", { ready: false }, {}],
    ["True", "is tainted", { taints }, { tolerations: [{ key: "gpu", value: "no" }] }],
    ["False", "has a tolerated taint", { taints }, { tolerations: [{ key: "gpu", operator: "Exists" }] }],
    ["True", "is not selected", {}, { nodeSelector: { disk: "ssd" } }],
    ["True", "is excluded by an affinity", {}, zones("NotIn", "c")],
    ["False", "is included by an affinity", {}, zones("In", "a", "b", "c")],
  ])("is %s if the node of the unused zone %s", (status, _, node, spec) => {
    expect(condition(observe({ spec }, { nodes: nodes("aabc", { 3: node }) }), "Spread")).toContain(status);
  });
});
