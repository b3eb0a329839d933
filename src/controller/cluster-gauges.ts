import { Gauge, type Registry } from "prom-client";
import type { PaxosCluster } from "./resource/paxos-cluster.ts";

export type CountedCluster = Pick<PaxosCluster, "metadata" | "spec" | "status">;

/** The metric labels that identify a cluster. Plain "namespace" is taken: it is that of the controller's own pod. */
const CLUSTER_LABELS = ["paxos_namespace", "paxos_cluster"];

/** Registers the gauges of each cluster. They are read on each scrape, so deleted clusters disappear. */
export function registerClusterGauges(registry: Registry, clusters: () => Iterable<CountedCluster>): void {
  const gauge = (name: string, help: string, read: (cluster: CountedCluster) => number): void => {
    new Gauge({
      name,
      help,
      labelNames: CLUSTER_LABELS,
      registers: [registry],
      collect(): void {
        this.reset();
        for (const cluster of clusters()) {
          const { namespace, name } = cluster.metadata;
          this.set({ paxos_namespace: namespace, paxos_cluster: name }, read(cluster));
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
