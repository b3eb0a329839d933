import { bound } from "../base/codec/bound.ts";
import type { Backlog } from "./backlog.ts";
import { ballotsEqual } from "./ballot.ts";
import { isQuorum, isVoter } from "./configuration.ts";
import type { Context } from "./context.ts";
import type { Progress } from "./follower-progress.ts";
import type { Followers } from "./followers.ts";
import type { MemberId, Slot } from "./ids.ts";
import type { Accept, Accepted, AcceptGap, CatchUp, HeartbeatReply } from "./messages.ts";
import type { PhaseTwo } from "./phase-two.ts";
import type { LeaderView, Reconfiguration } from "./reconfiguration.ts";
import { Thrift } from "./thrifty-leader.ts";

const MAX_PROBE_DOUBLINGS = bound("probeDoublings", 4);
/**
 * A leader that announces chosen slots in accepts still sends a heartbeat after this many slots. Members report their
 * progress only in replies to heartbeats, and would otherwise seem to lag.
 */
const MAX_SLOTS_PER_HEARTBEAT = bound("slotsPerHeartbeat", 100);

interface Leadership extends LeaderView {
  readonly phaseTwo: PhaseTwo;
  readonly backlog: Backlog;
  readonly reconfiguration: Reconfiguration;
}

/**
 * Decides when a leader sends which accept to whom: flow control, retransmission, thrift and heartbeats. Paxos lets the
 * network delay, repeat or lose any message, so these decisions affect only speed.
 */
export class Replication {
  readonly #context: Context;
  readonly #leader: Leadership;
  readonly #phaseTwo: PhaseTwo;
  readonly #followers: Followers;
  readonly #thrift: Thrift;
  #heartbeatAtMs: number;
  /** The value of `chosenThrough` in the last heartbeat. */
  #announcedThrough: Slot = 0 as Slot;
  /** The value of `chosenThrough` in the last heartbeat or accept. */
  #toldThrough: Slot = 0 as Slot;

  constructor(context: Context, leader: Leadership) {
    this.#context = context;
    this.#leader = leader;
    this.#phaseTwo = leader.phaseTwo;
    this.#followers = leader.followers;
    this.#thrift = new Thrift(context);
    this.#heartbeatAtMs = context.nowMs;
    this.trackMembers();
  }

  /** Updates the set of members to replicate to. Call this at each stage of a membership change. */
  trackMembers(): void {
    this.#followers.track(this.#leader.reconfiguration);
    this.#thrift.track([...this.#followers.all()]);
  }

  /**
   * Sends each member the entries that it lacks, up to the limit of bytes in flight. Runs once after each group of
   * inputs. Members that need the same entries share one message object, so the transport encodes it once.
   */
  pump(): void {
    if (!this.#isThrifty) this.release();
    let made: Map<Slot, Accept> | null = null;
    let needed: Progress[] | null = null;
    for (const progress of this.#followers.all()) {
      if (progress.next >= this.#phaseTwo.nextSlot) continue;
      const isNeeded =
        !this.#isThrifty || (needed ??= this.#thrift.needed(this.#phaseTwo.ownThrough)).includes(progress);
      if (isNeeded || progress.next <= this.#thrift.releasedThrough)
        this.#pumpPeer(progress, (made ??= new Map()), isNeeded);
    }
  }

  #maySend(progress: Progress): boolean {
    switch (progress.state(this.#context)) {
      case "replicating":
      case "catchingUp":
        return progress.hasRoom(this.#context);
      case "parked":
        return progress.hasRoom(this.#context) && this.#needsVoteOf(progress.peer);
      case "disconnected":
        return false;
    }
  }

  #pumpPeer(progress: Progress, made: Map<Slot, Accept>, isNeeded: boolean): void {
    const { log, outbox, nowMs } = this.#context;
    while (progress.next < this.#phaseTwo.nextSlot && this.#maySend(progress)) {
      // If the member's next entry has left memory, skip all chosen slots. The member fetches those by catch-up.
      if (progress.next <= log.truncatedThrough) progress.rewind((log.chosenThrough + 1) as Slot);
      const message = made.get(progress.next) ?? this.#phaseTwo.acceptFrom(progress.next);
      // Note that the followers have been told `chosenThrough`, unless this is a delayed accept to a follower outside
      // the fastest quorum. The other followers do not get that message.
      if (isNeeded) this.#toldThrough = message.chosenThrough;
      if (message.values.length === 0) return;
      made.set(message.firstSlot, message);
      outbox.send(progress.peer, message);
      const bytes = message.values.reduce((sum, value) => sum + value.length, 0);
      progress.sent((message.firstSlot + message.values.length - 1) as Slot, bytes, nowMs);
    }
  }

  /** Whether slots might not be chosen without `member`. */
  #needsVoteOf(member: MemberId): boolean {
    const { configuration, log } = this.#context;
    if (!this.#leader.reconfiguration.done) return true;
    if (!isVoter(configuration, member)) return false;
    const keepsUp = ({ linkUp, through }: Progress): boolean => linkUp && through >= log.chosenThrough;
    if (this.#leader.backlog.stalled) return true;
    return !isQuorum(configuration, (voter) => voter !== member && this.#followers.satisfies(voter, keepsUp));
  }

  /**
   * Whether writes must wait for a lagging voter that the quorum needs. That voter holds each new entry in memory until
   * it has caught up, so writes stop at twice `maxAheadBytes` (rule 26, bounded work).
   */
  get waitsForCatchUp(): boolean {
    const mostBytes = 2 * this.#context.limits.maxAheadBytes;
    for (const progress of this.#followers.all()) {
      const isFull = progress.aheadBytes >= mostBytes && progress.state(this.#context) === "parked";
      if (isFull && this.#needsVoteOf(progress.peer)) return true;
    }
    return false;
  }

  handleAccepted(progress: Progress, message: Accepted): void {
    progress.acknowledge(message, this.#context.nowMs);
    this.#thrift.rank();
  }

  handleAcceptGap(from: MemberId, message: AcceptGap): void {
    const progress = this.#followers.get(from);
    if (progress === undefined || !ballotsEqual(message.ballot, this.#phaseTwo.ballot)) return;
    progress.hear(this.#context.nowMs);
    // Resend from the first slot that the follower lacks, but only once, because it reports the same gap for every
    // later accept. If the resent entries are lost too, `#probe` detects that.
    const needless = Math.min(progress.through, this.#context.log.chosenThrough);
    const lostFrom = Math.max(message.expected, needless + 1) as Slot;
    const resendFrom = this.#resendFrom(lostFrom);
    if (progress.next <= lostFrom || progress.rewoundTo === resendFrom) return;
    progress.rewind(resendFrom);
  }

  linkChanged(peer: MemberId, up: boolean): void {
    const progress = this.#followers.get(peer);
    if (progress === undefined) return;
    progress.linkUp = up;
    if (up) {
      progress.rewind(this.#resendFrom((progress.through + 1) as Slot));
      progress.probes = 0;
      this.heartbeat();
    }
  }

  /** The first slot from `wanted` on that belongs to this ballot and is still in memory. */
  #resendFrom(wanted: Slot): Slot {
    const { log } = this.#context;
    const held = wanted > log.truncatedThrough ? wanted : log.chosenThrough + 1;
    return Math.max(held, this.#phaseTwo.firstSlot) as Slot;
  }

  /**
   * `peer` already knows everything up to `through` to be chosen. Do not send those slots or wait for the peer to
   * acknowledge them.
   */
  skip(peer: MemberId, through: Slot): void {
    const progress = this.#followers.get(peer);
    if (progress === undefined || through <= progress.through || through > this.#context.log.chosenThrough) return;
    progress.acknowledge({ from: (through + 1) as Slot, through }, this.#context.nowMs);
  }

  /**
   * The range of slots to send for a catch-up request, without those that `peer` has or is getting in accepts. On a
   * slow link a heartbeat overtakes many accepts, so all requested entries may be on their way. The range is then empty
   * and starts after them, so that the peer reports a gap if they were lost.
   */
  narrow(peer: MemberId, { fromSlot, gap }: CatchUp): { fromSlot: Slot; through: number } {
    const progress = this.#followers.get(peer);
    if (progress === undefined) return { fromSlot, through: Infinity };
    const lacked = Math.max(fromSlot, progress.chosenThrough + 1) as Slot;
    if (lacked < progress.streamFrom) return { fromSlot: lacked, through: progress.streamFrom - 1 };
    // Send by catch-up the entries that left memory before an accept carried them. That happens while accepts to a
    // lagging member are suspended (the state `parked`).
    const { truncatedThrough } = this.#context.log;
    if (progress.next <= lacked && lacked <= truncatedThrough) return { fromSlot: lacked, through: truncatedThrough };
    if (gap) return { fromSlot: lacked, through: progress.next - 1 };
    const sentThrough = Math.min(progress.next - 1, this.#announcedThrough);
    return { fromSlot: Math.max(lacked, sentThrough + 1) as Slot, through: 0 };
  }

  /**
   * Whether to delay entries to the followers that the quorum does not need (see `Thrift`). The leader never does so
   * while writes wait for an election, a transfer or a membership change.
   */
  get #isThrifty(): boolean {
    return this.#context.thrifty && this.#leader.ready && !this.#leader.paused && this.#leader.reconfiguration.done;
  }

  /** Whether the newest entry goes to only enough followers for a quorum. The others get it after `release`. */
  get holdsBack(): boolean {
    return this.#isThrifty && this.#thrift.releasedThrough < this.#phaseTwo.nextSlot - 1;
  }

  /**
   * Whether to hold new commands back while this leader's WAL sync is running, so that more of them share a slot. They
   * would wait for that sync anyway, unless the disk is so slow that slots are chosen without it.
   */
  get collects(): boolean {
    const { firstUnsynced, ownThrough } = this.#phaseTwo;
    return this.holdsBack && firstUnsynced < Infinity && ownThrough >= this.#context.log.chosenThrough;
  }

  /** Sends everything that was proposed so far to all members. */
  release(): void {
    this.#thrift.release((this.#phaseTwo.nextSlot - 1) as Slot);
  }

  /** Starts a new round of heartbeats, and returns its nonce. */
  heartbeat(): number {
    const { outbox, log, nowMs } = this.#context;
    // Release the entries that `Thrift` has held back from some followers, so that none of them hears that a slot is
    // chosen without getting its entry.
    this.release();
    const nonce = this.#context.nextNonce();
    this.#heartbeatAtMs = nowMs;
    this.#leader.backlog.checkStall();
    this.#announcedThrough = log.chosenThrough;
    this.#toldThrough = log.chosenThrough;
    const message = {
      type: "heartbeat",
      ballot: this.#phaseTwo.ballot,
      nonce,
      chosenThrough: log.chosenThrough,
    } as const;
    for (const { peer } of this.#followers.all()) outbox.send(peer, message);
    return nonce;
  }

  handleHeartbeatReply(from: MemberId, message: HeartbeatReply): void {
    const progress = this.#followers.get(from);
    if (progress === undefined || !ballotsEqual(message.ballot, this.#phaseTwo.ballot)) return;
    progress.hear(this.#context.nowMs);
    progress.report(message);
    this.skip(from, message.chosenThrough);
  }

  /**
   * Sends a heartbeat if one is due, announces newly chosen slots, and probes members that acknowledge nothing.
   */
  tick(): void {
    const { nowMs, timings } = this.#context;
    const due = nowMs - this.#heartbeatAtMs >= timings.heartbeatMs;
    if (due) this.#leader.reconfiguration.phaseOne?.askAgain();
    if (due) this.heartbeat();
    else if (this.#owesAnnouncement) this.#announce();
    // When idle, let the next write go to all followers at once instead of to a quorum first. Delaying it would save no
    // messages, because there are no other writes to batch it with.
    if (this.#leader.backlog.unchosenBytes === 0) this.#thrift.release(this.#phaseTwo.nextSlot);
    for (const progress of this.#followers.all()) if (nowMs >= this.#probeAtMs(progress)) this.#probe(progress);
  }

  /** The next time at which a tick has something to do, if no message arrives first. */
  get quietUntilMs(): number {
    const { nowMs, timings, timeouts } = this.#context;
    if (this.holdsBack || this.#owesAnnouncement || !this.#followers.inContactWithQuorum()) return nowMs;
    let untilMs = this.#heartbeatAtMs + timings.heartbeatMs;
    for (const progress of this.#followers.all()) {
      const silentAtMs = progress.heardAtMs + timeouts.contactMs(progress.peer);
      if (silentAtMs >= nowMs) untilMs = Math.min(untilMs, silentAtMs);
      untilMs = Math.min(untilMs, this.#probeAtMs(progress));
    }
    return untilMs;
  }

  /**
   * Asks a member what has arrived, by sending an empty accept that it answers with an acknowledgement or a gap. We do
   * not simply resend the entries after a timeout, because the link may only be slow.
   */
  #probe(progress: Progress): void {
    const { log, outbox, nowMs } = this.#context;
    const { peer, next: firstSlot, through } = progress;
    const chosenThrough = Math.min(through, log.chosenThrough) as Slot;
    outbox.send(peer, { type: "accept", ballot: this.#phaseTwo.ballot, firstSlot, values: [], chosenThrough });
    progress.probed(nowMs);
  }

  /** When to ask what became of unacknowledged entries. The timeout doubles with each probe. */
  #probeAtMs({ peer, window, linkUp, progressAtMs, probes }: Progress): number {
    if (window.isEmpty || !linkUp) return Infinity;
    return (
      progressAtMs + (this.#context.timeouts.contactMs(peer) / 2) * 2 ** Math.min(probes, MAX_PROBE_DOUBLINGS.value)
    );
  }

  /** The first chosen slot that no message has announced yet; null if there is none. */
  get unannounced(): Slot | null {
    return this.#toldThrough < this.#context.log.chosenThrough ? ((this.#toldThrough + 1) as Slot) : null;
  }

  get #savesHeartbeats(): boolean {
    return this.#isThrifty && this.#context.log.chosenThrough - this.#announcedThrough < MAX_SLOTS_PER_HEARTBEAT.value;
  }

  get #owesAnnouncement(): boolean {
    return (this.#savesHeartbeats ? this.#toldThrough : this.#announcedThrough) < this.#context.log.chosenThrough;
  }

  /**
   * Tells the followers which slots are chosen. Where possible it uses an accept without values, because followers
   * reply to every heartbeat, but to an empty accept only while an earlier slot is unchosen.
   */
  #announce(): void {
    if (!this.#savesHeartbeats) return void this.heartbeat();
    this.release();
    const empty = this.#phaseTwo.acceptFrom(this.#phaseTwo.nextSlot);
    this.#toldThrough = empty.chosenThrough;
    for (const { peer, next } of this.#followers.all())
      if (next >= this.#phaseTwo.nextSlot) this.#context.outbox.send(peer, empty);
  }
}
