import { Gauge, type Registry } from "prom-client";
import { DEFAULT_BACKUPS } from "../base/defaults.ts";
import type { PaxosCluster } from "./resource/paxos-cluster.ts";

export type CountedCluster = Pick<PaxosCluster, "metadata" | "spec" | "status">;

/** The label is not called "namespace", because that is the namespace of the controller's own pod. */
const CLUSTER_LABELS = ["paxos_namespace", "paxos_cluster"];

/** Registers the gauges of each cluster. They are read on each scrape, so deleted clusters disappear. */
export function registerClusterGauges(registry: Registry, clusters: () => Iterable<CountedCluster>): void {
  const gauge = (name: string, help: string, read: (cluster: CountedCluster) => number | null): void => {
    new Gauge({
      name,
      help,
      labelNames: CLUSTER_LABELS,
      registers: [registry],
      collect(): void {
        this.reset();
        for (const cluster of clusters()) {
          const { namespace, name } = cluster.metadata;
          const value = read(cluster);
          if (value !== null) this.set({ paxos_namespace: namespace, paxos_cluster: name }, value);
        }
      },
    });
  };
  gauge(
    "synod_controller_members_desired",
    "Members requested in the spec of each PaxosCluster.",
    ({ spec }) => spec.replicas,
  );
  gauge(
    "synod_controller_members_ready",
    "Ready voters of each PaxosCluster, according to its status.",
    ({ status }) => status?.readyReplicas ?? 0,
  );
  gauge(
    "synod_controller_last_backup_timestamp_seconds",
    "When the last scheduled backup of each PaxosCluster succeeded, or 0 if none did. Only for those with a schedule.",
    ({ spec, status }) => (spec.backup === undefined ? null : (Date.parse(status?.lastBackupAt ?? "") || 0) / 1_000),
  );
  gauge(
    "synod_controller_backup_deadline_timestamp_seconds",
    "When the last good backup of each PaxosCluster becomes too old. Only for those with a schedule.",
    backupDeadline,
  );
  registerConditions(registry, clusters);
}

function registerConditions(registry: Registry, clusters: () => Iterable<CountedCluster>): void {
  new Gauge({
    name: "synod_controller_condition",
    help: "1 for each condition of each PaxosCluster, with its current status (True, False or Unknown) and reason.",
    labelNames: [...CLUSTER_LABELS, "type", "status", "reason"],
    registers: [registry],
    collect(): void {
      this.reset();
      for (const { metadata, status: { conditions = [] } = {} } of clusters())
        for (const { type, status, reason } of conditions)
          this.set({ paxos_namespace: metadata.namespace, paxos_cluster: metadata.name, type, status, reason }, 1);
    },
  });
}

/** In seconds since 1970. Before the first backup, the age counts from the last change of the BackedUp condition. */
function backupDeadline({ spec, status }: CountedCluster): number | null {
  const since = status?.lastBackupAt ?? status?.conditions?.find(({ type }) => type === "BackedUp")?.lastTransitionTime;
  if (spec.backup === undefined || since === undefined) return null;
  return Date.parse(since) / 1_000 + (spec.backup.maxAgeHours ?? DEFAULT_BACKUPS.maxAgeHours) * 3_600;
}
