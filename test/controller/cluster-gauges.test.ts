import { Registry } from "prom-client";
import { expect, it } from "vitest";
import { type CountedCluster, registerClusterGauges } from "../../src/controller/cluster-gauges.ts";

function cluster(name: string, replicas: number, readyReplicas?: number): CountedCluster {
  return {
    metadata: { name, namespace: "apps", uid: "u", generation: 1 },
    spec: { replicas, image: "synod:1", storage: { size: "1Gi" } },
    ...(readyReplicas === undefined ? {} : { status: { readyReplicas } }),
  };
}

it("exports the backups of clusters that have a schedule", async () => {
  const registry = new Registry();
  const backup = { schedule: "0 * * * *", claimName: "backups" };
  const failed = {
    type: "BackedUp",
    status: "False",
    reason: "BackupFailed",
    message: "",
    observedGeneration: 1,
    lastTransitionTime: "",
  } as const;
  const status = { lastBackupAt: "2026-01-01T00:00:00Z", conditions: [failed] };
  const [one, two] = [cluster("one", 3), cluster("two", 3)];
  registerClusterGauges(registry, () => [{ ...one, spec: { ...one.spec, backup }, status }, two]);
  const lines = (await registry.metrics()).split("\n").filter((line) => /^synod_.*backup/.test(line));
  expect(lines).toEqual([
    'synod_controller_last_backup_timestamp_seconds{paxos_namespace="apps",paxos_cluster="one"} 1767225600',
    'synod_controller_backup_deadline_timestamp_seconds{paxos_namespace="apps",paxos_cluster="one"} 1767315600',
  ]);
});

it("exports the desired and ready members of each cluster, and drops deleted clusters", async () => {
  const registry = new Registry();
  let clusters = [cluster("one", 3, 2), cluster("new", 5)];
  registerClusterGauges(registry, () => clusters);
  const lines = async (): Promise<string[]> =>
    (await registry.metrics()).split("\n").filter((line) => line.startsWith("synod_"));
  expect(await lines()).toEqual([
    'synod_controller_members_desired{paxos_namespace="apps",paxos_cluster="one"} 3',
    'synod_controller_members_desired{paxos_namespace="apps",paxos_cluster="new"} 5',
    'synod_controller_members_ready{paxos_namespace="apps",paxos_cluster="one"} 2',
    'synod_controller_members_ready{paxos_namespace="apps",paxos_cluster="new"} 0',
  ]);
  clusters = [cluster("new", 5, 5)];
  expect(await lines()).toEqual([
    'synod_controller_members_desired{paxos_namespace="apps",paxos_cluster="new"} 5',
    'synod_controller_members_ready{paxos_namespace="apps",paxos_cluster="new"} 5',
  ]);
});

it("exports only the current status and reason of a condition", async () => {
  const registry = new Registry();
  const degraded = {
    type: "Degraded",
    status: "True",
    reason: "NoLeader",
    message: "",
    lastTransitionTime: "",
  } as const;
  let current: CountedCluster = { ...cluster("one", 3), status: { conditions: [degraded] } };
  registerClusterGauges(registry, () => [current]);
  await registry.metrics();
  current = { ...current, status: { conditions: [{ ...degraded, status: "False", reason: "AsExpected" }] } };
  expect((await registry.metrics()).match(/^synod_controller_condition.*/gm)).toEqual([
    'synod_controller_condition{paxos_namespace="apps",paxos_cluster="one",type="Degraded",status="False",reason="AsExpected"} 1',
  ]);
});
