import { Registry } from "prom-client";
import { counter, latencyHistogram } from "../../server/metrics/constructors.ts";
import type { TimingListener } from "../../server/metrics/metrics.ts";
import type { MemberSample } from "../../server/metrics/sample.ts";
import { ETCD_CLUSTER_VERSION, ETCD_VERSION } from "../version.ts";
import { CallMetrics } from "./call-metrics.ts";
import type { StoreSample } from "../../server/metrics/store-metrics.ts";
import { labelled, sampled, type Sampled } from "../../server/metrics/sampled.ts";
import { byPeer } from "../../server/metrics/gauges.ts";

export interface EtcdSample extends MemberSample, StoreSample {
  readonly hasLeader: boolean;
  readonly database: { readonly usedBytes: number; readonly quotaBytes: number };
  readonly keyWrites: { readonly puts: number; readonly deletes: number };
}

const VERSION_HELP = "Always 1. The label has the version of etcd's API.";

const ROWS: readonly Sampled<EtcdSample>[] = [
  ["etcd_server_has_leader", "1 while the member knows a leader.", ({ hasLeader }) => hasLeader],
  ["etcd_server_is_leader", "1 on the leader.", ({ role }) => role === "leader"],
  ["etcd_server_is_learner", "1 on a learner.", ({ role }) => role === "learner"],
  [
    "etcd_server_proposals_committed_total",
    "Chosen slots. One can hold many writes.",
    ({ chosenSlot }) => chosenSlot,
    "gauge",
  ],
  ["etcd_server_proposals_applied_total", "Applied slots.", ({ appliedSlot }) => appliedSlot, "gauge"],
  ["etcd_server_quota_backend_bytes", "The size at which writes are refused.", ({ database }) => database.quotaBytes],
  ["etcd_mvcc_db_total_size_in_bytes", "The size that counts toward the quota.", ({ database }) => database.usedBytes],
  ["etcd_mvcc_db_total_size_in_use_in_bytes", "Equal to the total size.", ({ database }) => database.usedBytes],
  ["etcd_debugging_mvcc_keys_total", "Keys in the store.", ({ keys }) => keys, "gauge"],
  ["etcd_debugging_mvcc_watcher_total", "Open watches.", ({ watches }) => watches, "gauge"],
  ["etcd_debugging_mvcc_current_revision", "The store's revision.", ({ revision }) => revision],
  ["etcd_debugging_mvcc_compact_revision", "The oldest readable revision.", ({ compactRevision }) => compactRevision],
  ["etcd_mvcc_put_total", "Puts that the member applied.", ({ keyWrites }) => keyWrites.puts],
  ["etcd_mvcc_delete_total", "Keys that the member deleted.", ({ keyWrites }) => keyWrites.deletes],
  ["etcd_network_peer_sent_bytes_total", "Bytes sent to the peer.", byPeer("sentBytes", "To")],
  ["etcd_network_peer_received_bytes_total", "Bytes received from the peer.", byPeer("receivedBytes", "From")],
  ["etcd_network_peer_sent_failures_total", "Messages to the peer that were dropped.", byPeer("dropped", "To")],
  ["etcd_server_version", VERSION_HELP, labelled(["server_version"], () => [[{ server_version: ETCD_VERSION }, 1]])],
  [
    "etcd_cluster_version",
    VERSION_HELP,
    labelled(["cluster_version"], () => [[{ cluster_version: ETCD_CLUSTER_VERSION.replace(/\.0$/, "") }, 1]]),
  ],
];

/** The metrics that etcd's alerts and dashboard use, under etcd's names. */
export class EtcdMetrics implements TimingListener {
  readonly #registry = new Registry();
  readonly calls = new CallMetrics(this.#registry);
  readonly failedWrites = counter(
    this.#registry,
    "etcd_server_proposals_failed_total",
    "Writes that got no result from the log.",
  );
  readonly leadersSeen = counter(
    this.#registry,
    "etcd_server_leader_changes_seen_total",
    "New leaders since the member started.",
  );
  readonly #syncs = latencyHistogram(
    this.#registry,
    "etcd_disk_wal_fsync_duration_seconds",
    "Time of one write to the WAL, including fdatasync.",
  );
  readonly #roundTrips = latencyHistogram(
    this.#registry,
    "etcd_network_peer_round_trip_time_seconds",
    "Time of a ping.",
    "To",
  );
  /** The peers that have a series in `#roundTrips`. */
  readonly #pinged = new Set<string>();
  readonly #show = sampled(this.#registry, ROWS);

  synced(seconds: number): void {
    this.#syncs.observe(seconds);
  }

  roundTrip(peerName: string, seconds: number): void {
    this.#pinged.add(peerName);
    this.#roundTrips.observe({ To: peerName }, seconds);
  }

  /** In Prometheus' text format. */
  scrape(sample: EtcdSample): Promise<string> {
    for (const To of this.#pinged) {
      if (sample.peers.some(({ name }) => name === To)) continue;
      this.#pinged.delete(To);
      this.#roundTrips.remove({ To });
    }
    this.#show(sample);
    return this.#registry.metrics();
  }
}
