import { collectDefaultMetrics, type Counter, type Histogram, Registry } from "prom-client";
import type { LimitName } from "../../base/limit-reached.ts";
import type { PaxosEvent, ProposalFailure } from "../../paxos/interface.ts";
import type { MessageType } from "../../paxos/messages.ts";
import { AccessMetrics } from "./access-metrics.ts";
import { counter, latencyHistogram } from "./constructors.ts";
import { MEMBER_ROWS } from "./gauges.ts";
import type { MemberSample } from "./sample.ts";
import { sampled } from "./sampled.ts";

type DirectoryEvent = "scrubbed" | "corrupt" | "repaired";

export type { MemberSample } from "./sample.ts";

export type ProposalOutcome = "chosen" | "memoryFull" | ProposalFailure;
export type ReadConsistency = "linearizable" | "local";
export type ReadEnd = "ok" | "failed";

/** Receives each WAL sync time and peer round-trip time, so that a plugin can fill histograms of its own. */
export interface TimingListener {
  synced(seconds: number): void;
  roundTrip(peerName: string, seconds: number): void;
}

const OUTCOMES: readonly ProposalOutcome[] = [
  "chosen",
  "notLeader",
  "busy",
  "diskFull",
  "memoryFull",
  "superseded",
  "unknown",
];

/** The limits whose series exist from the start, at 0. Any other limit gets its series when it is first reached. */
const CLIENT_LIMITS: readonly LimitName[] = ["connections", "memory", "files"];

const ELECTION_MESSAGES: readonly MessageType[] = ["prepare", "promise", "reject"];

type StepDownReason = Extract<PaxosEvent, { readonly type: "steppedDown" }>["reason"];
const STEP_DOWN_REASONS: readonly StepDownReason[] = [
  "higherBallot",
  "quorumLost",
  "diskStalled",
  "transferred",
  "fenced",
  "removed",
  "diverged",
];

/**
 * The metrics of the Node.js process. All members of a thread share them, because prom-client cannot stop the observers
 * that collect them.
 */
const PROCESS_METRICS = new Registry();

/**
 * Collects prom-client's default metrics, but not its samples of event loop lag. Those would wake the process 100 times
 * a second, and a member's own ticks show the same.
 */
function collectProcessMetrics(): void {
  collectDefaultMetrics({ register: PROCESS_METRICS, eventLoopMonitoringPrecision: 3_600_000 });
  for (const { name } of PROCESS_METRICS.getMetricsAsArray())
    if (name.startsWith("nodejs_eventloop_lag_") && name !== "nodejs_eventloop_lag_seconds")
      PROCESS_METRICS.removeSingleMetric(name);
}

/** The metrics of one member. Each member has a registry of its own, because a process can run several members. */
export class MemberMetrics {
  readonly registry = new Registry();
  readonly access = new AccessMetrics(this.registry);
  readonly sample: () => MemberSample;
  /** Updates the gauges that the state machine has added to `registry`. */
  beforeScrape = (): void => {};
  listener: TimingListener | null = null;
  readonly #show;
  readonly #commitSeconds: Histogram;
  readonly #syncSeconds: Histogram;
  readonly #turnSeconds: Histogram;
  readonly #preVotesStarted: Counter;
  readonly #electionsStarted: Counter;
  readonly #electionsWon: Counter;
  readonly #electionsLost: Counter;
  readonly #electionMessages: Counter<"type">;
  readonly #stepDowns: Counter<"reason">;
  readonly #syncFailures: Counter;
  readonly #directoryEvents: Record<DirectoryEvent, Counter>;
  readonly #writtenRecords: Counter;
  readonly #writtenBytes: Counter;
  readonly #readBytes: Counter;
  readonly #proposals: Counter<"outcome">;
  readonly #reads: Counter<"consistency" | "outcome">;
  readonly #dropped: Counter<"type">;
  readonly #limits: Counter<"limit">;
  #longestTurnSeconds = 0;

  /** `sample` is called once for each scrape. */
  constructor(sample: () => MemberSample) {
    this.sample = sample;
    if (PROCESS_METRICS.getMetricsAsArray().length === 0) collectProcessMetrics();
    this.#commitSeconds = latencyHistogram(
      this.registry,
      "synod_commit_duration_seconds",
      "Time from proposing a slot until it is chosen, measured by the leader.",
    );
    this.#syncSeconds = latencyHistogram(
      this.registry,
      "synod_sync_duration_seconds",
      "Time of one write to the WAL, including fdatasync.",
    );
    this.#turnSeconds = latencyHistogram(
      this.registry,
      "synod_eventloop_turn_duration_seconds",
      "Busy time of one turn of the event loop.",
    );
    this.#preVotesStarted = this.#counter(
      "synod_prevotes_started_total",
      "Pre-votes the member started because it heard from no leader.",
    );
    this.#electionsStarted = this.#counter("synod_elections_started_total", "Elections the member started.");
    this.#electionsWon = this.#counter("synod_elections_won_total", "Elections the member won.");
    this.#electionsLost = this.#counter("synod_elections_lost_total", "Elections the member lost.");
    this.#electionMessages = this.#counter(
      "synod_election_messages_total",
      "Prepares, promises and rejections that the member sent.",
      "type",
    );
    for (const type of ELECTION_MESSAGES) this.#electionMessages.inc({ type }, 0);
    this.#stepDowns = this.#counter(
      "synod_stepdowns_total",
      "Times the member stopped being the leader, by reason.",
      "reason",
    );
    for (const reason of STEP_DOWN_REASONS) this.#stepDowns.inc({ reason }, 0);
    this.#directoryEvents = {
      scrubbed: this.#counter(
        "synod_disk_scrubs_total",
        "Times that the member reread all its files and found no corruption.",
      ),
      corrupt: this.#counter("synod_disk_corruptions_total", "Times that the running member found a corrupt file."),
      repaired: this.#counter("synod_disk_repairs_total", "Times that the member rewrote its files from memory."),
    };
    this.#syncFailures = this.#counter(
      "synod_sync_failures_total",
      "Failed syncs of the WAL, including those repaired by writing the records again.",
    );
    this.#writtenRecords = this.#counter("synod_wal_records_total", "Records written to the WAL.");
    this.#writtenBytes = this.#counter("synod_wal_written_bytes_total", "Bytes written to the WAL.");
    this.#readBytes = this.#counter("synod_wal_read_bytes_total", "Bytes of entries read from the disk for peers.");
    this.#proposals = this.#counter("synod_proposals_total", "Commands the member proposed, by outcome.", "outcome");
    for (const outcome of OUTCOMES) this.#proposals.inc({ outcome }, 0);
    this.#reads = this.#counter(
      "synod_reads_total",
      "Reads the member answered, by consistency and outcome.",
      "consistency",
      "outcome",
    );
    for (const consistency of ["linearizable", "local"])
      for (const outcome of ["ok", "failed"]) this.#reads.inc({ consistency, outcome }, 0);
    this.#dropped = this.#counter(
      "synod_dropped_messages_total",
      "Messages that could not be sent to a peer, by type. The type fault counts received ones that violate the protocol.",
      "type",
    );
    this.#limits = this.#counter(
      "synod_limits_reached_total",
      "Times that clients were refused, closed or evicted, or the member had to wait, because of a limit.",
      "limit",
    );
    for (const limit of CLIENT_LIMITS) this.#limits.inc({ limit }, 0);
    this.#show = sampled(this.registry, MEMBER_ROWS);
  }

  /** Counts an event of the protocol core. Some events have no metric. */
  paxosEvent(event: PaxosEvent): void {
    if (event.type === "preVoteStarted") this.#preVotesStarted.inc();
    else if (event.type === "campaignStarted") this.#electionsStarted.inc();
    else if (event.type === "electionWon") this.#electionsWon.inc();
    else if (event.type === "electionLost") this.#electionsLost.inc();
    else if (event.type === "steppedDown") this.#stepDowns.inc({ reason: event.reason });
  }

  messageSent(type: MessageType): void {
    if (ELECTION_MESSAGES.includes(type)) this.#electionMessages.inc({ type });
  }

  /** The outcome of a batch of commands that this member proposed. */
  proposalsEnded(outcome: ProposalOutcome, commands = 1): void {
    this.#proposals.inc({ outcome }, commands);
  }

  readsEnded(consistency: ReadConsistency, end: ReadEnd): void {
    this.#reads.inc({ consistency, outcome: end });
  }

  /** Called once for each slot that this member proposed. */
  committed(seconds: number): void {
    this.#commitSeconds.observe(seconds);
  }

  /** Called after each write to the WAL, including its fdatasync. */
  synced({
    seconds,
    records,
    bytes,
  }: {
    readonly seconds: number;
    readonly records: number;
    readonly bytes: number;
  }): void {
    this.#syncSeconds.observe(seconds);
    this.listener?.synced(seconds);
    this.#writtenRecords.inc(records);
    this.#writtenBytes.inc(bytes);
  }

  logRead(bytes: number): void {
    this.#readBytes.inc(bytes);
  }

  directoryWas(event: DirectoryEvent): void {
    this.#directoryEvents[event].inc();
  }

  syncFailed(): void {
    this.#syncFailures.inc();
  }

  /** Called after each turn of the event loop in which the member did any work. */
  turnEnded(seconds: number): void {
    this.threadBlocked(seconds);
    this.#turnSeconds.observe(seconds);
  }

  threadBlocked(seconds: number): void {
    if (seconds > this.#longestTurnSeconds) this.#longestTurnSeconds = seconds;
  }

  /** `type` must come from a small fixed set: each value becomes a series. */
  messagesDropped(type: string, messages = 1): void {
    this.#dropped.inc({ type }, messages);
  }

  limitReached(limit: LimitName): void {
    this.#limits.inc({ limit });
  }

  /** All metrics in Prometheus' text format. */
  async scrape(): Promise<{ readonly contentType: string; readonly text: string }> {
    this.beforeScrape();
    this.#show({ ...this.sample(), longestTurnSeconds: this.#longestTurnSeconds });
    this.#longestTurnSeconds = 0;
    return {
      contentType: this.registry.contentType,
      text: await Registry.merge([PROCESS_METRICS, this.registry]).metrics(),
    };
  }

  close(): void {
    this.registry.clear();
  }

  #counter<Label extends string = never>(name: string, help: string, ...labelNames: Label[]): Counter<Label> {
    return counter(this.registry, name, help, ...labelNames);
  }
}
