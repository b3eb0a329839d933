import { Counter, Gauge, type Registry } from "prom-client";
import type { Role } from "../../paxos/interface.ts";
import type { MemberSample } from "./sample.ts";
import { PLAIN_GAUGES } from "./plain-gauges.ts";

const ROLES: readonly Role[] = ["leader", "follower", "candidate", "learner", "removed", "fenced"];
const FENCES = ["corrupt", "copied", "forked", "usurper", "disk"] as const;

/** The metrics that are set from one sample at each scrape, except those about peers. */
export class MemberGauges {
  readonly #registry: Registry;
  readonly #setNumbers: (sample: MemberSample) => void;
  readonly #build: Gauge<"version" | "node_version">;
  readonly #member: Gauge<"member_name" | "member_id" | "cluster_id">;
  readonly #isLeader: Gauge;
  readonly #leaderChanges: Counter<"cluster_id">;
  readonly #outageStart: Gauge<"cluster_id" | "election">;
  readonly #outageEnd: Gauge<"cluster_id" | "election">;
  readonly #role: Gauge<"role">;
  readonly #fenced: Gauge<"reason">;
  readonly #health: Gauge<"reason">;
  readonly #queueDepth: Gauge<"queue">;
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
      "cluster_id",
    ]);
    this.#isLeader = this.#gauge("synod_is_leader", "1 while the member is the leader.");
    this.#leaderChanges = new Counter({
      name: "synod_leader_changes_total",
      help: "Elections in the cluster's log. Each member that follows a working leader reports the same number, also after a restart. Take the maximum, not the sum.",
      labelNames: ["cluster_id"],
      registers: [registry],
    });
    this.#outageStart = this.#gauge(
      "synod_outage_start_timestamp_seconds",
      "The last time before a recent or coming election at which the cluster is known to have served. Take the maximum over members and time.",
      ["cluster_id", "election"],
    );
    this.#outageEnd = this.#gauge(
      "synod_outage_end_timestamp_seconds",
      "The time at which the winner of a recent election began to serve. Its voters report it. Take the minimum.",
      ["cluster_id", "election"],
    );
    this.#role = this.#gauge("synod_role", "1 for the member's current role, 0 for all others.", ["role"]);
    this.#fenced = this.#gauge("synod_fenced", "1 for the reason why the member is fenced, 0 for all others.", [
      "reason",
    ]);
    this.#health = this.#gauge("synod_health", "Always 1. The reason is ok, or says why the member is not ready.", [
      "reason",
    ]);
    this.#queueDepth = this.#gauge(
      "synod_queue_depth",
      "The length of each queue: writes, writesWaiting, reads, apply, heldMessages.",
      ["queue"],
    );
    this.#longestTurn = this.#gauge(
      "synod_eventloop_longest_turn_seconds",
      "The longest turn of the event loop since the last scrape.",
    );
    this.#setNumbers = plainGauges(registry, PLAIN_GAUGES);
  }

  /** Removes any series that is no longer in the sample. */
  set(sample: MemberSample, longestTurnSeconds: number): void {
    this.#setNumbers(sample);
    this.#build.set({ version: sample.version, node_version: process.version }, 1);
    this.#member.reset();
    this.#member.set({ member_name: sample.memberName, member_id: sample.memberId, cluster_id: sample.cluster }, 1);
    this.#isLeader.set(sample.role === "leader" ? 1 : 0);
    this.#leaderChanges.reset();
    if (sample.leaderChanges !== null) this.#leaderChanges.inc({ cluster_id: sample.cluster }, sample.leaderChanges);
    this.#setOutages(sample);
    for (const role of ROLES) this.#role.set({ role }, sample.role === role ? 1 : 0);
    for (const reason of FENCES) this.#fenced.set({ reason }, sample.fence === reason ? 1 : 0);
    this.#health.reset();
    this.#health.set({ reason: sample.problem ?? "ok" }, 1);
    this.#queueDepth.reset();
    for (const [queue, items] of Object.entries(sample.queues)) this.#queueDepth.set({ queue }, items);
    this.#longestTurn.set(longestTurnSeconds);
  }

  #setOutages({ cluster, outages }: MemberSample): void {
    this.#outageStart.reset();
    this.#outageEnd.reset();
    for (const { election, startMs, endMs } of outages) {
      if (startMs > 0) this.#outageStart.set({ cluster_id: cluster, election }, startMs / 1_000);
      if (endMs !== null) this.#outageEnd.set({ cluster_id: cluster, election }, endMs / 1_000);
    }
  }

  #gauge<Label extends string>(name: string, help: string, labelNames: readonly Label[] = []): Gauge<Label> {
    return new Gauge({ name, help, labelNames: [...labelNames], registers: [this.#registry] });
  }
}

/** Registers a gauge for each row. Returns the function that sets them from a sample. */
export function plainGauges<Field extends string>(
  registry: Registry,
  table: Readonly<Record<Field, readonly [name: string, help: string]>>,
): (sample: Readonly<Record<Field, number | boolean>>) => void {
  const gauges = (Object.keys(table) as Field[]).map((field) => {
    const [name, help] = table[field];
    return { field, gauge: new Gauge({ name, help, registers: [registry] }) };
  });
  return (sample) => gauges.forEach(({ field, gauge }) => gauge.set(Number(sample[field])));
}
