import { Gauge, type Registry } from "prom-client";
import type { Role } from "../../paxos/interface.ts";
import type { MemberSample } from "./sample.ts";

const ROLES: readonly Role[] = ["leader", "follower", "candidate", "learner", "removed", "fenced"];
const FENCES = ["corrupt", "copied", "disk"] as const;

type NumberField = {
  [Field in keyof MemberSample]: MemberSample[Field] extends number | boolean ? Field : never;
}[keyof MemberSample];

/** The gauges that each expose one number or flag from the sample. */
const NUMBERS: Readonly<Record<NumberField, readonly [name: string, help: string]>> = {
  works: ["synod_works", "1 while the member's disk and its applying make progress."],
  ready: ["synod_ready", "1 while GET /readyz returns 200, which means that the member can serve requests."],
  diverged: [
    "synod_state_diverged",
    "1 while the member serves no requests because its state differs from the majority's.",
  ],
  diskFull: ["synod_disk_full", "1 while the disk has no free space except the reserve."],
  cpuThrottled: [
    "synod_cpu_throttled_ratio",
    "The share of scheduling periods in the last minute, from 0 to 1, in which the CPU limit throttled the member.",
  ],
  syncPeakSeconds: ["synod_sync_peak_seconds", "The slowest of the member's recent syncs. Its timeouts follow this."],
  electionTimeoutSeconds: [
    "synod_election_timeout_seconds",
    "The election timeout in force, or 0 before the bootstrap.",
  ],
  diskStallSeconds: [
    "synod_disk_stall_timeout_seconds",
    "How long a sync may take before the disk counts as stalled, or 0 before the bootstrap.",
  ],
  ballotRound: [
    "synod_ballot_round",
    "The round of the highest ballot the member has seen. It grows with each election.",
  ],
  chosenSlot: ["synod_chosen_slot", "The highest slot the member knows to be chosen."],
  appliedSlot: ["synod_applied_slot", "The highest slot the member has applied to its state."],
  snapshotSlot: ["synod_snapshot_slot", "The slot of the newest snapshot, or 0 if there is none."],
  configurationSlot: [
    "synod_configuration_slot",
    "The slot of the current configuration, or 0 if it is the first one.",
  ],
  voters: ["synod_configuration_voters", "The number of voters, or 0 before the bootstrap."],
  learners: ["synod_configuration_learners", "The number of learners."],
  quorum: ["synod_configuration_quorum", "The number of voters that form a quorum, or 0 before the bootstrap."],
  reachableVoters: [
    "synod_reachable_voters",
    "The number of working voters the member is connected to, including itself.",
  ],
  revision: ["synod_revision", "The revision of the member's key-value store."],
  stateVersion: [
    "synod_state_version",
    "The version of the state, or 0 before the bootstrap. It rises once every member understands the next one.",
  ],
  clientBytes: ["synod_client_bytes", "The memory that clients hold on all ports."],
  clientKeptBytes: ["synod_client_kept_bytes", "The part of that memory that open connections and watches take."],
  unauthenticatedBytes: [
    "synod_client_unauthenticated_bytes",
    "The part of that memory that callers hold before they are admitted.",
  ],
  clientLimitBytes: ["synod_client_limit_bytes", "The most memory that clients may hold."],
  watches: ["synod_watches", "The number of open watches."],
  watchLag: ["synod_watch_lag_revisions", "The number of revisions that the slowest watch is behind."],
  watchLagSeconds: [
    "synod_watch_lag_seconds",
    "The age of the oldest change that a watch has not been sent yet. Above ten minutes, the value can be too low.",
  ],
  compactRevision: ["synod_compact_revision", "The oldest revision that can still be read."],
  currentBytes: ["synod_current_bytes", "The memory that the keys and their current values take."],
  historyBytes: ["synod_history_bytes", "The memory that older values and deletions take, until history is compacted."],
  stateBytes: [
    "synod_state_bytes",
    "The memory that the member's state takes, as it counts towards the quota: keys, history, leases and sessions.",
  ],
  stateQuotaBytes: [
    "synod_state_quota_bytes",
    "The memory that the member's state may take. The smallest quota of all members applies to the cluster.",
  ],
  keys: ["synod_keys", "The number of keys."],
  sessions: ["synod_sessions", "The number of open client sessions."],
  leases: ["synod_leases", "The number of leases that have not ended."],
  leasedKeys: ["synod_leased_keys", "The number of keys that belong to a lease."],
  idempotencyKeys: ["synod_idempotency_keys", "The number of idempotency keys with a recorded result."],
  logBytes: ["synod_log_bytes", "The size of the log on disk."],
  logSegments: ["synod_log_segments", "The number of log segments on disk."],
  bytesSinceSnapshot: ["synod_log_bytes_since_snapshot", "The bytes of log records since the newest snapshot."],
  snapshotBytes: ["synod_snapshot_bytes", "The size of the newest snapshot, or 0 if there is none."],
  unsyncedBytes: ["synod_unsynced_bytes", "The bytes of log records that wait for the current sync to end."],
  unchosenBytes: ["synod_unchosen_bytes", "The bytes of commands the leader has proposed that are not chosen yet."],
};

/** The gauges that are set from one sample at each scrape, except the per-peer gauges. */
export class MemberGauges {
  readonly #registry: Registry;
  readonly #numbers: readonly (readonly [NumberField, Gauge])[];
  readonly #build: Gauge<"version" | "node_version">;
  readonly #member: Gauge<"member_name" | "member_id" | "cluster">;
  readonly #isLeader: Gauge;
  readonly #role: Gauge<"role">;
  readonly #fenced: Gauge<"reason">;
  readonly #problem: Gauge<"reason">;
  readonly #queueItems: Gauge<"queue">;
  readonly #longestTurn: Gauge;

  constructor(registry: Registry) {
    this.#registry = registry;
    this.#build = this.#gauge("synod_build_info", "Always 1. The labels have the versions of synod and Node.js.", [
      "version",
      "node_version",
    ]);
    this.#member = this.#gauge("synod_member_info", "Always 1. The labels name this member and its cluster.", [
      "member_name",
      "member_id",
      "cluster",
    ]);
    this.#isLeader = this.#gauge("synod_is_leader", "1 while the member is the leader.");
    this.#role = this.#gauge("synod_role", "1 for the member's current role, 0 for all others.", ["role"]);
    this.#fenced = this.#gauge("synod_fenced", "1 for the reason why the member is fenced, 0 for all others.", [
      "reason",
    ]);
    this.#problem = this.#gauge("synod_health_problem", "1 for the reason why the member is not ready.", ["reason"]);
    this.#queueItems = this.#gauge("synod_queue_items", "The number of items in each of the bounded queues.", [
      "queue",
    ]);
    this.#longestTurn = this.#gauge(
      "synod_eventloop_longest_turn_seconds",
      "The longest turn of the event loop since the last scrape.",
    );
    this.#numbers = (Object.keys(NUMBERS) as NumberField[]).map(
      (field) => [field, this.#gauge(...NUMBERS[field])] as const,
    );
  }

  /** Removes any series that is no longer in the sample. */
  set(sample: MemberSample, longestTurnSeconds: number): void {
    for (const [field, gauge] of this.#numbers) gauge.set(Number(sample[field]));
    this.#build.set({ version: sample.version, node_version: process.version }, 1);
    this.#member.reset();
    this.#member.set({ member_name: sample.memberName, member_id: sample.memberId, cluster: sample.cluster }, 1);
    this.#isLeader.set(sample.role === "leader" ? 1 : 0);
    for (const role of ROLES) this.#role.set({ role }, sample.role === role ? 1 : 0);
    for (const reason of FENCES) this.#fenced.set({ reason }, sample.fence === reason ? 1 : 0);
    this.#problem.reset();
    this.#problem.set({ reason: sample.problem ?? "ok" }, 1);
    this.#queueItems.reset();
    for (const [queue, items] of Object.entries(sample.queues)) this.#queueItems.set({ queue }, items);
    this.#longestTurn.set(longestTurnSeconds);
  }

  #gauge<Label extends string>(name: string, help: string, labelNames: readonly Label[] = []): Gauge<Label> {
    return new Gauge({ name, help, labelNames: [...labelNames], registers: [this.#registry] });
  }
}
