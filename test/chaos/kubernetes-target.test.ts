import { expect, it } from "vitest";
import { KubernetesTarget } from "../../src/chaos/kubernetes-target.ts";
import type { PodNodes } from "../../src/kubernetes/pod-nodes.ts";

/** The findings about a degraded cluster with one pod. Findings can fail a run, and an error cannot. */
function findings(reason: string, ready: "True" | "False"): Promise<readonly string[]> {
  const conditions = [{ type: "Degraded", status: "True", reason, message: "It is degraded." }];
  const cluster = { metadata: { generation: 1 }, spec: { replicas: 1 }, status: { observedGeneration: 1, conditions } };
  const status = { containerStatuses: [{ state: { running: {} } }], conditions: [{ type: "Ready", status: ready }] };
  const pods = { client: { get: async () => cluster }, refresh: async () => [{ metadata: { name: "a-0" }, status }] };
  return new KubernetesTarget(pods as unknown as PodNodes).findings();
}

it("does not blame ready members for an unmet field", async () => {
  await expect(findings("SpecUnmet", "True")).rejects.toThrow("It is degraded.");
  expect(await findings("SpecUnmet", "False")).toEqual(["a-0 is not ready."]);
});

it("blames the cluster for another reason of Degraded", async () => {
  expect(await findings("MemberFailing", "True")).toEqual(["It is degraded."]);
});
