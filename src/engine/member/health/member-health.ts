import { bound } from "../../../base/codec/bound.ts";
import { ballotsEqual } from "../../../paxos/ballot.ts";
import { isQuorum, isVoter } from "../../../paxos/configuration.ts";
import type { CoreStatus } from "../../../paxos/core.ts";
import type { MemberId } from "../../../paxos/ids.ts";
import type { PeerMessage } from "../peers/peer-messages.ts";
import { Lag } from "./lag.ts";
import type { LatencyMeter } from "./latency-meter.ts";
import type { HealthReport } from "../peers/health-report.ts";
import { type MemberStatus, type Problem, isLive } from "../status.ts";
import type { Context } from "../context.ts";

type Needs = Pick<Context, "self" | "parts" | "core" | "applier" | "peers" | "awake" | "status">;

/**
 * The least time without progress after which a member counts as down, and not just slow. With slow disks it grows with
 * `chosenStallMs`, up to 6 s. Including the waits for a probe write and a health report, a hung disk is detected within
 * 10 s.
 */
const MIN_PATIENCE_MS = 5_000;
/** A linked peer counts as silent once more than this many of its health reports in a row are missing. */
const MISSED_REPORTS = 6;
/** A member accepts no more entries while this many bytes wait for its disk (rule 26, bounded work). */
export const MAX_UNSYNCED_BYTES = bound("unsyncedBytes", 32 * 1024 * 1024, 1_000);

type Transitions = Pick<MemberStatus, "enterDiskStall" | "leaveDiskStall">;

interface Peer {
  /** Null until the first report arrives. */
  report: HealthReport | null;
  missedReports: number;
}

/**
 * Decides whether this member is live and whether it is ready (rule 9a, health), and exchanges the verdict with its
 * peers. Every probe, status and metric shows this verdict. No quorum depends on it.
 */
export class MemberHealth {
  readonly #context: Needs;
  readonly #status: Transitions;
  readonly #latency: LatencyMeter;
  /**
   * The lag of this member's state behind the cluster's. Measured in `AwakeTime`, so that a pause of the process is not
   * mistaken for lag.
   */
  readonly #lag = new Lag();
  /** The peers that this member has a link to. */
  readonly #peers = new Map<MemberId, Peer>();
  #told: Omit<HealthReport, "hears"> | null = null;

  constructor(context: Needs, status: Transitions, latency: LatencyMeter) {
    this.#context = context;
    this.#latency = latency;
    this.#status = status;
  }

  /** The gravest problem of this member now; null if it is ready. */
  problem(): Problem | null {
    const status = this.#context.core.status();
    return this.#context.status.problem ?? this.#contactProblem(status) ?? this.#progressProblem(status);
  }

  #contactProblem({ configuration, role, leader, inContact }: CoreStatus): Problem | null {
    if (!isVoter(configuration, this.#context.self)) return "learner";
    if (leader === null) return "noLeader";
    if (role === "leader") return inContact ? null : "noQuorum";
    if (!inContact || !this.#peers.has(leader)) return "noContact";
    return this.#reportOf(leader)?.hears === false ? "unheard" : null;
  }

  #progressProblem(status: CoreStatus): Problem | null {
    if (!this.#leaderCommits(status)) return "cannotCommit";
    if (this.#isBehind) return "behind";
    const serves = status.role === "leader" ? status.ready : ballotsEqual(status.ballot, status.leaderBallot);
    return serves ? null : "newLeader";
  }

  /** Whether the leader can commit. Contact with a quorum is not enough, because heartbeats do not wait for disks. */
  #leaderCommits({ configuration, role, leader, chosenWaitMs }: CoreStatus): boolean {
    if (chosenWaitMs >= this.#patienceMs) return false;
    if (role !== "leader") return leader === null || this.#reportOf(leader)?.problem !== "cannotCommit";
    return isQuorum(configuration, (voter) => this.#context.core.inContactWith(voter) && this.isPeerLive(voter));
  }

  get #isBehind(): boolean {
    return this.#lag.ms(this.#context.awake.awakeMs) >= this.#patienceMs || this.lags;
  }

  /**
   * Whether this member's state may be many seconds old. `#lag` alone cannot tell, because it rests on messages that a
   * link may have delayed. For the same reason, a leader may not have heard yet that it was replaced.
   */
  get lags(): boolean {
    const { self, core, awake } = this.#context;
    const patienceMs = this.#patienceMs;
    const isPrompt = (peer: MemberId): boolean => this.#latency.ageMs(peer) < patienceMs;
    if (this.#lag.leastMs(awake.awakeMs) >= patienceMs) return true;
    if (!core.leads) return !isPrompt(core.leader ?? self);
    return !isQuorum(core.configuration, isPrompt);
  }

  get #patienceMs(): number {
    return Math.max(MIN_PATIENCE_MS, this.#context.core.timeouts.chosenStallMs);
  }

  /** On the leader: the problem of each member that it is in contact with, itself included. Empty on other members. */
  problems(): Map<MemberId, Problem | null> {
    const problems = new Map<MemberId, Problem | null>();
    if (this.#context.core.leads) problems.set(this.#context.self, this.problem());
    for (const [peer, { report }] of this.#peers)
      if (report !== null && this.#context.core.inContactWith(peer)) problems.set(peer, report.problem);
    return problems;
  }

  /** The last report of a peer; null if there was none on the present link. */
  #reportOf(peer: MemberId): HealthReport | null {
    return this.#peers.get(peer)?.report ?? null;
  }

  /** False only if the peer has reported that it is not live. */
  isPeerLive(peer: MemberId): boolean {
    return isLive(this.#reportOf(peer)?.problem ?? null);
  }

  /**
   * Whether the cluster can do without this member's data: a quorum of other voters is ready, and so holds every chosen
   * value.
   */
  get isDispensable(): boolean {
    const { core, status } = this.#context;
    const isReady = (peer?: Peer): boolean => peer?.report?.problem === null && peer.missedReports <= MISSED_REPORTS;
    return !status.has("forked") && isQuorum(core.configuration, (voter) => isReady(this.#peers.get(voter)));
  }

  /**
   * Whether to process a peer's message. Messages with log entries are dropped, as if lost, while the disk is stalled
   * or too many bytes wait for it.
   */
  mayTake(message: PeerMessage): boolean {
    if (message.type !== "paxos") return true;
    const { type } = message.message;
    if (type !== "accept" && type !== "chosenEntries") return true;
    return (
      !this.#context.status.has("diskStalled") &&
      this.#context.parts.storage.stats().waitingBytes < MAX_UNSYNCED_BYTES.value
    );
  }

  linkUp(peer: MemberId): void {
    this.#peers.set(peer, { report: null, missedReports: 0 });
    // Assume that the peer is behind until its first report arrives.
    this.#context.core.step({ type: "health", member: peer, live: true, behind: true });
    this.#report("ifChanged");
    if (this.#told !== null) this.#context.peers.send(peer, { type: "health", ...this.#told, hears: true });
  }

  linkDown(peer: MemberId): void {
    this.#peers.delete(peer);
  }

  peerReported(peer: MemberId, report: HealthReport): void {
    if (!this.#peers.has(peer)) return;
    this.#peers.set(peer, { report, missedReports: 0 });
    this.#context.core.step({ type: "health", member: peer, live: isLive(report.problem), behind: report.behind });
  }

  leaderChanged(): void {
    this.#lag.reset();
  }

  /**
   * Updates the lag after each `Member.#turn`, and reports a change of health. `eventful` means that the Paxos core
   * emitted events, so the role or the leader may have changed.
   */
  turnEnded(eventful: boolean): void {
    const wasKnown = this.#lag.isKnown;
    if (this.#context.core.leader !== null)
      this.#lag.update(this.#context.applier.slot, this.#context.core.knownChosenThrough, this.#context.awake.awakeMs);
    if (eventful || wasKnown !== this.#lag.isKnown) this.#report("ifChanged");
  }

  /** A record became durable. */
  diskResponded(): void {
    if (this.#context.status.has("diskStalled")) this.#setDiskStalled(false);
  }

  /** Checks for a stalled disk, and sends this member's health to its peers. Call this about once a second. */
  tick(): void {
    const { core, status } = this.#context;
    const isStalled = !status.has("fenced") && core.status().diskWaitMs >= this.#patienceMs;
    if (isStalled && !status.has("diskStalled")) this.#setDiskStalled(true);
    for (const peer of this.#peers.values()) peer.missedReports += 1;
    this.#report("always");
  }

  #setDiskStalled(stalled: boolean): void {
    if (stalled) this.#status.enterDiskStall();
    else this.#status.leaveDiskStall();
    this.#context.parts.observer.diskStalled?.(stalled);
    this.#report("ifChanged");
  }

  #report(when: "always" | "ifChanged"): void {
    const problem = this.problem();
    // A diverged member reports that it is behind, so that it is not promoted and is the last choice for a handover.
    const behind = this.#isBehind || problem === "diverged";
    // Send no extra health report for the change from ready to `newLeader`. All members go through it after an
    // election, and their reports would delay the new leader's first write.
    const isKnown = this.#told?.problem === problem || (this.#told?.problem === null && problem === "newLeader");
    if (when === "ifChanged" && isKnown && this.#told?.behind === behind) return;
    this.#told = { problem, behind };
    this.#context.core.step({ type: "health", member: this.#context.self, live: isLive(problem), behind });
    for (const [peer, { missedReports }] of this.#peers)
      this.#context.peers.send(peer, { type: "health", problem, behind, hears: missedReports <= MISSED_REPORTS });
  }
}
