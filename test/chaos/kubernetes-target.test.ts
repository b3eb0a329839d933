import { expect, it } from "vitest";
import { KubernetesTarget } from "../../src/chaos/kubernetes-target.ts";
import type { PodNodes } from "../../src/pods/pod-nodes.ts";
import { UNMET_REASONS } from "../../src/controller/plan/unmet-fields.ts";

/** The findings about a degraded cluster with one pod. Findings can fail a run, and an error cannot. */
function findings(reason: string, ready: "True" | "False"): Promise<readonly string[]> {
  const conditions = [{ type: "Degraded", status: "True", reason, message: "It is degraded." }];
  const cluster = { metadata: { generation: 1 }, spec: { replicas: 1 }, status: { observedGeneration: 1, conditions } };
  const status = { containerStatuses: [{ state: { running: {} } }], conditions: [{ type: "Ready", status: ready }] };
  const pods = { client: { get: async () => cluster }, refresh: async () => [{ metadata: { name: "a-0" }, status }] };
  return new KubernetesTarget(pods as unknown as PodNodes).findings();
}

it.each(UNMET_REASONS)("does not blame ready members for %s", async (reason) => {
  await expect(findings(reason, "True")).rejects.toThrow("It is degraded.");
  expect(await findings(reason, "False")).toEqual(["a-0 is not ready."]);
});

it("blames the cluster for another reason of Degraded", async () => {
  expect(await findings("MemberFenced", "True")).toEqual(["It is degraded."]);
});
