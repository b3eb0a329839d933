import { assert } from "../base/codec/assert.ts";
import { STATE_VERSIONS } from "../base/codec/formats.ts";
import type { Watch, WatchReader, WatchRequest } from "../api/service.ts";
import type { Health } from "../api/types.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import { ballotsEqual } from "../paxos/ballot.ts";
import { isMember, isVoter, type MemberInfo } from "../paxos/configuration.ts";
import { type CoreStatus, PaxosCore } from "../paxos/core.ts";
import type { MemberId, Slot } from "../paxos/ids.ts";
import { DEFAULT_TIMINGS, type Effects, type Input } from "../paxos/interface.ts";
import { hasNoEffects } from "../paxos/outbox.ts";
import type { SnapshotHandle } from "../paxos/records.ts";
import { encodeCommand, NO_RETRY } from "../state/commands.ts";
import type { Result } from "../state/results.ts";
import type { StateMachine } from "../state/state-machine.ts";
import { type Fence, fenceError, fenceOf } from "../storage/folder/fence-file.ts";
import { Applier } from "./apply/applier.ts";
import { restoreState } from "./apply/restore-state.ts";
import { AwakeTime } from "./awake-time.ts";
import { ForwardedWrites } from "./writes/forwarded-writes.ts";
import { HeldMessages } from "./apply/held-messages.ts";
import { LogClock } from "./writes/log-clock.ts";
import { LatencyMeter } from "./peers/latency-meter.ts";
import { LinkedPeers } from "./peers/linked-peers.ts";
import { LeaderTimers } from "./leader-timers.ts";
import type { MemberParts, MemberClock } from "./member-parts.ts";
import {
  type MemberAnswer,
  type MemberRequest,
  MemberRequests,
  type MembersView,
} from "./membership/member-requests.ts";
import { LogServer, type LogServerDeps } from "./peers/log-server.ts";
import { faultOfPeer } from "./peers/peer-check.ts";
import { PEER_CODEC } from "./peers/peer-codec.ts";
import type { PeerMessage } from "./peers/peer-messages.ts";
import { type ReadAnswer, ReadRouter } from "./reads/read-router.ts";
import { DEFAULT_KEEP_HISTORY_MS, HistoryKeeper } from "./memory/history-keeper.ts";
import { MemoryGuard, type MemoryUse } from "./memory/memory-guard.ts";
import { LARGE_MEMORY, type MemoryPlan } from "./memory/memory-plan.ts";
import { MemberSnapshots, type MemberSnapshotsDeps } from "./snapshots/member-snapshots.ts";
import { type HealthDeps, MAX_UNSYNCED_BYTES, MemberHealth } from "./health/member-health.ts";
import { healthOf, type Problem } from "./health/verdict.ts";
import { SpaceGuard } from "./health/space-guard.ts";
import { CorruptionCheck } from "./health/corruption-check.ts";
import { type Wait, waitMs } from "./waits.ts";
import { WatchHub } from "./watches/watch-hub.ts";
import { VersionUpgrade, type VersionUpgradeDeps } from "./membership/version-upgrade.ts";
import { DEFAULT_WRITE_LIMITS, THIS_LEADER, type WriteDone, WriteRouter } from "./writes/write-router.ts";

/** A tick advances the core's clock by at most this many tick periods. See `AwakeTime`. */
const MAX_TICK_STEPS = 3;
/** How often a member checks its timeouts and snapshots. */
const SWEEP_MS = 50;
/** A margin that covers the rounding errors from adding up times. */
const ROUNDING_MS = 0.001;
/** How many messages may wait for a disk that does not respond. Further ones are dropped, as if they had been lost. */
const MAX_STALLED_MESSAGES = 16;
/** How often a member that stops looks for open requests. It is only the resolution of that wait. */
const DRAIN_POLL_MS = 5;
/** With fast disks, an ordinary election is over within this many election timeouts. */
const ELECTION_TIMEOUTS = 2;
/** How often a member sends its peers its state checksums, disk status and health. */
const REPORT_MS = 1_000;

/**
 * Runs one member: passes inputs to the Paxos core and carries out the effects that the core returns.
 *
 * All inputs of one turn of the event loop are collected first. Their effects are then carried out together, so that
 * messages, log records and applied entries are batched. src/member/README.md lists the steps of a turn.
 */
export class Member {
  readonly self: MemberId;
  /** The initial state is left out on purpose; see the constructor. */
  readonly #parts: Omit<MemberParts, "state">;
  readonly #clock: MemberClock;
  readonly #core: PaxosCore;
  readonly #writes: WriteRouter;
  readonly #forwardedWrites: ForwardedWrites;
  readonly #reads: ReadRouter;
  readonly #watches: WatchHub;
  readonly #memberRequests: MemberRequests;
  readonly #applier: Applier;
  readonly #held = new HeldMessages();
  readonly #logClock = new LogClock(() => this.waitMs("logAhead"));
  readonly #agreement: CorruptionCheck;
  readonly #snapshots: MemberSnapshots;
  readonly #logServer: LogServer;
  readonly #linked: LinkedPeers;
  readonly #latency: LatencyMeter;
  readonly #space: SpaceGuard;
  readonly #health: MemberHealth;
  /** The last slot that the log marked as chosen when this member started. */
  readonly #replayThrough: Slot;
  readonly #raise: VersionUpgrade;
  readonly #plan: MemoryPlan;
  readonly #memory: MemoryGuard;
  readonly #history: HistoryKeeper;
  readonly #awake: AwakeTime;
  readonly #leaderTimers: LeaderTimers;
  /** When this member was last in contact with a leader, in awake time. */
  #contactMs = 0;
  /**
   * The highest slot known to be chosen when a check first found this member in contact with a leader; null until then.
   */
  #firstChosen: Slot | null = null;
  #stopTicks: () => void = () => {};
  #sweptAtMs = 0;
  #reportedAtMs = 0;
  /** The size of the unapplied entries, as last reported to the core. */
  #unappliedBytes = 0;
  #scheduled = false;
  #fence: Fence | null = null;
  #left = false;
  #stopped = false;

  /**
   * Takes the initial state out of `parts` at once. Otherwise any function that refers to `parts` would keep that state
   * in memory after a snapshot has replaced it.
   */
  constructor({ state, ...parts }: MemberParts) {
    const { storage, bootstrap, clock } = parts;
    this.self = storage.identity.id;
    this.#parts = parts;
    this.#clock = clock;
    const codec = parts.codec ?? PEER_CODEC;
    this.#linked = new LinkedPeers(parts.links, codec, (reason) => parts.observer.dropped(reason));
    this.#raise = new VersionUpgrade(Math.min(codec.newest, STATE_VERSIONS.newest), this.#raisePort());
    const { configuration, configurationSlot } = bootstrap;
    const timings = { ...DEFAULT_TIMINGS, ...parts.timings };
    const { recovered } = storage;
    const { nonceSeed, memory = LARGE_MEMORY, keepHistoryMs: keepMs = DEFAULT_KEEP_HISTORY_MS } = parts;
    this.#plan = memory;
    const limits = { maxAheadBytes: memory.aheadBytes, ...parts.limits };
    this.#core = new PaxosCore({
      self: this.self,
      configuration,
      configurationSlot,
      recovered,
      timings,
      limits,
      thrifty: parts.thrifty ?? false,
      nonceSeed,
    });
    storage.forgetEntries();
    this.#replayThrough = this.#core.status().chosenThrough;
    this.#left = this.#hasLeft();
    this.#awake = new AwakeTime(clock.nowMs(), timings.tickMs * MAX_TICK_STEPS);
    this.#agreement = new CorruptionCheck(this.self, this.#agreementPort());
    this.#applier = new Applier(this.#applierPort(), {
      state,
      snapshot: storage.recovered.snapshot,
      bootstrap,
    });
    this.#latency = new LatencyMeter(this.self, {
      nowMs: () => clock.nowMs(),
      send: (to, message) => this.#linked.send(to, message),
      measured: (member, latency) => this.#core.step({ type: "latency", member, latency }),
    });
    this.#space = new SpaceGuard(this.self, this.#spacePort());
    this.#health = new MemberHealth(this.self, this.#core, this.#healthPort());
    this.#memory = new MemoryGuard(memory.quotaBytes, this.#memoryPort());
    this.#history = new HistoryKeeper(this.#historyPort(), { keepMs, maxBytes: memory.historyBytes });
    this.#writes = new WriteRouter(this.#writePort(), nonceSeed, {
      ...DEFAULT_WRITE_LIMITS,
      maxBytes: memory.writesBytes,
    });
    this.#forwardedWrites = new ForwardedWrites({
      submit: (command, done, source) => this.#writes.submit(command, done, source),
      send: (to, message) => this.#linked.send(to, message),
      queuedBytes: (peer) => parts.links.queuedBytes?.(peer) ?? 0,
    });
    this.#reads = new ReadRouter(this.#readPort());
    this.#watches = new WatchHub({
      nowMs: () => clock.nowMs(),
      random: () => clock.random(),
      defer: parts.deferWatches ?? ((task) => clock.defer(task)),
      source: () => this.#applier.state,
      ended: ({ code }) => parts.observer.watchEnded?.(code),
    });
    this.#memberRequests = new MemberRequests(this.#memberRequestPort(), nonceSeed);
    this.#snapshots = new MemberSnapshots({ ...parts, maxLogBytes: memory.logBytes }, this.#snapshotsPort());
    this.#logServer = new LogServer(storage, this.#logPort());
    this.#leaderTimers = new LeaderTimers(this.#core, clock, {
      state: () => this.state,
      tick: () => this.#timerFired(this.#tickAt(clock.nowMs())),
      release: () => this.#timerFired({ type: "release" }),
    });
    this.#stopTicks = clock.every(timings.tickMs, () => this.#tick());
    this.#schedule();
  }

  // Client requests.

  /** Submits a validated command. `done` is called exactly once. */
  write(command: Uint8Array, done: WriteDone): void {
    const refusal = this.#refusal();
    if (refusal !== null) return done(refusal);
    this.#writes.submit(command, done);
    this.#schedule();
  }

  /** Starts a linearizable read. Calls `answer` with null once the state is recent enough to read, or with an error. */
  read(answer: ReadAnswer): void {
    const refusal = this.#refusal();
    if (refusal !== null) return answer(refusal);
    this.#reads.submit(answer);
    this.#schedule();
  }

  /**
   * Starts a read that needs no other member. After a restart it waits until the log is replayed, so that no client
   * sees the state go back (rule 11a, no read before the replay).
   */
  readLocally(answer: ReadAnswer): void {
    const refusal = this.#refusal();
    if (refusal !== null || !this.replaying) return answer(refusal);
    this.#reads.submitAt(this.#replayThrough, (error) =>
      answer(this.#refusal() ?? (error === null ? null : new SynodError("SYNOD_ERR_STARTING"))),
    );
  }

  /** Whether this member has yet to apply entries that its log marked as chosen when it started. */
  get replaying(): boolean {
    return this.#applier.slot < this.#replayThrough;
  }

  /** Begins a watch. Throws a `SynodError` if this member cannot serve it now. */
  watch(request: WatchRequest, reader: WatchReader): Watch {
    const refusal = this.#watchRefusal();
    if (refusal !== null) throw refusal;
    if (request.from === null && !this.#hasCaughtUp()) throw new SynodError("SYNOD_ERR_STARTING");
    return this.#watches.watch(request, reader);
  }

  /**
   * Whether this member has caught up with the cluster since it started. Until then its state can be hours old, and a
   * watch that begins with the next change would report all changes since.
   */
  #hasCaughtUp(): boolean {
    this.#noteFirstContact();
    return this.#firstChosen !== null && this.#applier.slot >= this.#firstChosen;
  }

  /** Also runs every second. Otherwise the first watch would set the target, and fail on a busy follower. */
  #noteFirstContact(): void {
    const { inContact, ballot, leaderBallot, knownChosenThrough } = this.#core.status();
    if (inContact && ballotsEqual(ballot, leaderBallot)) this.#firstChosen ??= knownChosenThrough;
  }

  /**
   * Why watches are not served at the moment; null when they are. A member that is cut off must not look like one whose
   * keys are not changing (rule 24, watches without gaps).
   */
  #watchRefusal(): SynodError | null {
    const refusal = this.#refusal();
    if (refusal !== null) return refusal;
    if (this.replaying) return new SynodError("SYNOD_ERR_STARTING");
    if (this.#core.status().inContact) this.#contactMs = this.#awake.awakeMs;
    else if (this.#awake.awakeMs - this.#contactMs > this.electionMs) return new SynodError("SYNOD_ERR_NO_LEADER");
    return null;
  }

  /** The number of watches, and how many revisions the slowest is behind. */
  get watches(): { readonly size: number; readonly lag: number; readonly lagMs: number } {
    return this.#watches;
  }

  /** Sends a membership request to the current leader. `done` is called exactly once. */
  requestMembers(request: MemberRequest, done: (answer: MemberAnswer) => void): void {
    if (this.#stopped) return done(new SynodError("SYNOD_ERR_STOPPING"));
    this.#memberRequests.submit(request, done);
    this.#schedule();
  }

  /** This member's view of the membership. Only the leader knows how far behind each one is. */
  membersView(): MembersView {
    const { configuration, configurationSlot, configurationDone, chosenThrough } = this.#core.status();
    return {
      configuration,
      configurationSlot,
      done: configurationDone,
      chosenThrough,
      progress: this.#core.memberProgress(),
      problems: this.#health.problems(),
    };
  }

  /** The members to keep links with. */
  get peers(): readonly MemberInfo[] {
    return this.#core.peers;
  }

  /** Why client requests are refused at the moment; null when they are served. */
  #refusal(): SynodError | null {
    if (this.#stopped) return new SynodError("SYNOD_ERR_STOPPING");
    if (this.#fence !== null) return fenceError(this.#fence);
    if (this.#left) return new SynodError("SYNOD_ERR_LEFT");
    if (this.#applier.replacing) return new SynodError("SYNOD_ERR_STARTING");
    if (this.#agreement.undecided || this.#applier.paused) return new SynodError("SYNOD_ERR_DIVERGED");
    if (this.#health.diskStalled) return new SynodError("SYNOD_ERR_DISK_STALLED");
    return null;
  }

  #ownProblem(): Problem | null {
    if (this.#stopped) return "stopping";
    if (this.#fence !== null) return "fenced";
    if (this.#applier.paused) return "diverged";
    if (this.#left) return "removed";
    if (this.#applier.replacing || this.replaying) return "loading";
    return this.#agreement.undecided ? "disputed" : null;
  }

  /** Whether this member works, and whether it is ready (rule 9a, health). */
  health(): Health {
    return healthOf(this.problem);
  }

  /** The reason behind `health`; null if this member is ready. */
  get problem(): Problem | null {
    return this.#health.problem();
  }

  /** Whether `member` works, as far as this member knows. A peer that has not reported counts as working. */
  works(member: MemberId): boolean {
    return member === this.self ? this.health().works : this.#health.peerWorks(member);
  }

  get refusal(): SynodError | null {
    return this.#refusal();
  }

  get state(): StateMachine {
    return this.#applier.state;
  }

  get appliedSlot(): Slot {
    return this.#applier.slot;
  }

  /** Whether this member knows that it was removed from the cluster. */
  get left(): boolean {
    return this.#left;
  }

  get fenceNow(): Fence | null {
    return this.#fence;
  }

  /** Whether this member leads. Cheaper than `status`. */
  get leads(): boolean {
    return this.#core.leads;
  }

  status(): CoreStatus {
    return this.#core.status();
  }

  /** The measured round trips and sync times, and the timeouts that follow from them. */
  get timeouts(): PaxosCore["timeouts"] {
    return this.#core.timeouts;
  }

  /** This member's own sync time, and its two main timeouts in force. */
  get timings(): { readonly syncMs: number; readonly electionTimeoutMs: number; readonly diskStallMs: number } {
    const { syncMs, diskStallMs } = this.#core.timeouts;
    return {
      syncMs,
      electionTimeoutMs: Math.round(this.#core.electionTimeoutMs),
      diskStallMs: Math.round(diskStallMs),
    };
  }

  /** How long this member waits for something at the measured speed, in milliseconds. */
  waitMs(wait: Wait): number {
    return waitMs(wait, this.#core.timeouts);
  }

  /** How long an ordinary election may take. A member that has no leader for longer ends its watches and streams. */
  get electionMs(): number {
    return Math.max(ELECTION_TIMEOUTS * this.#core.timeouts.electionTimeoutMs, this.waitMs("election"));
  }

  /** The length of each bounded queue, by its name in the metrics. */
  queues(): Record<string, number> {
    const { held, waiting } = this.#writes.sizes;
    return {
      writes: held,
      writes_waiting: waiting,
      reads: this.#reads.held,
      apply: this.#applier.waiting,
      held_messages: this.#held.size,
    };
  }

  /**
   * Hands leadership to `target`, or to the most up-to-date voter if null. Returns false if no transfer is under way:
   * this member does not lead, or no voter can take over.
   */
  transferLeadership(target: MemberId | null, { stopping = false } = {}): boolean {
    this.#step({ type: "transferLeadership", target, stopping });
    return this.#core.isTransferring;
  }

  /**
   * Checks whether leadership may be handed to `target`; null means yes. Proposals wait during a transfer, so a target
   * that cannot take over is refused at once.
   */
  refuseSuccessor(target: MemberId): SynodError | null {
    if (!isVoter(this.#core.configuration, target))
      return new SynodError("SYNOD_ERR_NO_SUCH_MEMBER", "Only a voter can lead. GET /v1/members lists the voters.");
    if (target === this.self || (this.#core.inContactWith(target) && this.works(target))) return null;
    return new SynodError(
      "SYNOD_ERR_NO_SUCCESSOR",
      "That member does not respond or does not work, so it cannot lead. Nothing was changed. Restart or reconnect it, or replace it if it is fenced.",
    );
  }

  // Events from peers and the disk.

  /** Receives a message from a peer. One that cannot be decoded is dropped, like a lost message. */
  receive(from: MemberId, bytes: Uint8Array): void {
    if (this.#stopped) return;
    let message: PeerMessage;
    try {
      message = this.#linked.read(from, bytes);
    } catch (error) {
      this.#parts.observer.warning("a message from a peer could not be decoded", error);
      return;
    }
    const fault = faultOfPeer(message, this.#parts.bootstrap.cluster, (paxos) => this.#core.faultIn(from, paxos));
    if (fault !== null) this.#refusePeer(from, fault);
    else if (this.#health.mayTake(message)) this.#handle(from, message);
    this.#schedule();
  }

  #handle(from: MemberId, message: PeerMessage): void {
    switch (message.type) {
      case "paxos":
        if (this.#space.mayTake(message.message)) this.#core.step({ type: "message", from, message: message.message });
        return;
      case "forward":
        return this.#forwardedWrites.take(from, message.id, message.commands);
      case "forwarded":
        return this.#writes.forwarded(from, message.id, message.answers);
      case "memberRequest":
        return this.#memberRequests.take(from, message.id, message.request, (answer) => {
          this.#linked.send(from, { type: "memberAnswer", id: message.id, answer });
        });
      case "memberAnswer":
        return this.#memberRequests.answered(from, message.id, message.answer);
      case "snapshotChunk":
      case "snapshotRequest":
      case "snapshotUnavailable":
        return this.#snapshots.take(from, message);
      case "checksum":
        return this.#agreement.received(from, message.slot, message.checksum);
      case "disk":
        this.#parts.links.noteRecords?.(from, message.records);
        return this.#space.peerReported(from, message.full);
      case "health":
        return this.#health.peerReported(from, message);
      case "allowVersion":
        return this.#raise.asked(from, message.version);
      case "versionAllowed":
        return this.#raise.answered(from, message.version);
      case "ping":
        return this.#latency.handlePing(from, message.id);
      case "pong":
        return this.#latency.handlePong(from, message.id, message.syncMicroseconds);
      case "memory":
        return this.#memory.peerReported(from, message.quotaBytes);
    }
  }

  /** A message that violates the protocol must not reach the core, which assumes that its input is valid. */
  #refusePeer(peer: MemberId, fault: string): void {
    this.#parts.observer.brokeRules(peer, fault);
    this.#parts.links.drop?.(peer, fault);
  }

  /** Whether `peer` is or was a member of the cluster, as far as this member knows. */
  knows(peer: MemberId): boolean {
    const { configuration } = this.#core;
    return this.#core.peers.some(({ id }) => id === peer) || configuration.removed.includes(peer);
  }

  /** A link to `peer` is up, and both sides use `version` of the message format. */
  linkUp(peer: MemberId, version: number): void {
    this.#linked.up(peer, version);
    this.#health.linkUp(peer);
    this.#space.report([peer]);
    this.#memory.report([peer]);
    this.#latency.linkUp(peer);
    this.#core.step({ type: "linkUp", peer });
    this.#raise.advance();
    this.#schedule();
  }

  linkDown(peer: MemberId): void {
    this.#linked.down(peer);
    this.#space.forget(peer);
    this.#latency.linkDown(peer);
    this.#health.linkDown(peer);
    this.#core.step({ type: "linkDown", peer });
    this.#writes.linkClosed(peer);
    this.#memberRequests.linkClosed(peer);
    this.#raise.linkClosed(peer);
    this.#schedule();
  }

  /** All log records up to number `record` are durable. */
  durable(record: number): void {
    if (this.#stopped) return;
    this.#latency.durable(record);
    this.#core.step({ type: "durable", record });
    this.#health.diskResponded();
    for (const message of this.#held.release(record)) this.#linked.transmit(message);
    // Flush at once: a whole batch of writes waits for this acknowledgement. There is only one per sync, so waiting
    // would batch nothing.
    this.#parts.links.flush();
    this.#schedule();
  }

  /** Whether commands that grow the state are refused because some member has no memory for them. */
  get memoryFull(): boolean {
    return this.#memory.full;
  }

  /** The disk is full except for its reserve, or has free space again (rule 15, full disk). */
  diskSpace(full: boolean): void {
    if (this.#stopped || this.#space.full === full) return;
    this.#parts.observer.diskSpace(full);
    this.#space.ownDiskChanged(full);
    this.#schedule();
  }

  get diskFull(): boolean {
    return this.#space.full;
  }

  /** The memory used by this member's state, and the member's quota for it. */
  get memoryUse(): MemoryUse {
    return this.#memory.own;
  }

  /** The disk failed: this member neither votes nor serves until its process restarts. */
  syncFailed(error: Error): void {
    this.fence({ kind: "disk", reason: `the disk failed: ${error.message}` });
  }

  /** Stops this member from voting and serving. Later calls do not change the reason. */
  fence(fence: Fence): void {
    if (this.#fence !== null || this.#stopped) return;
    this.#fence = fence;
    this.#core.step({ type: "syncFailed" });
    this.#reads.stop(fenceError(fence));
    this.#watches.endAll(fenceError(fence));
    this.#writes.stop();
    this.#parts.observer.fenced(fence);
    this.#schedule();
  }

  /** If durable data cannot be read back correctly, the data folder is damaged (rule 14, corrupt disk). */
  #unreadable(message: string, error: unknown): void {
    this.#parts.observer.warning(message, error);
    const fence = fenceOf(error);
    if (fence !== null) this.fence(fence);
  }

  // One turn of the event loop.

  /** Passes an input to the core. The next turn carries out its effects. */
  #step(input: Input): void {
    this.#core.step(input);
    this.#schedule();
  }

  #schedule(): void {
    if (this.#scheduled || this.#stopped) return;
    this.#scheduled = true;
    this.#clock.defer(() => {
      this.#scheduled = false;
      if (!this.#stopped) this.#turn();
    });
  }

  #turn(): void {
    const startedMs = this.#clock.nowMs();
    const moreWrites = !this.#core.collects && this.#writes.route();
    this.#reads.route();
    const effects = this.#core.takeEffects();
    this.#carryOut(effects);
    const moreToApply = this.#applier.run();
    this.#health.turnEnded(effects.events.length > 0);
    this.#reportUnapplied();
    this.#reads.release();
    this.#watches.changed();
    if (this.#writes.holdsBack) this.#forwardedWrites.flush();
    this.#parts.links.flush();
    this.#leaderTimers.update();
    if (moreWrites || moreToApply) this.#schedule();
    this.#parts.observer.turnEnded((this.#clock.nowMs() - startedMs) / 1_000);
  }

  #reportUnapplied(): void {
    const bytes = this.#applier.waitingBytes;
    if (bytes !== this.#unappliedBytes) this.#step({ type: "unapplied", bytes });
    this.#unappliedBytes = bytes;
  }

  /** Passes a timer's input to the core, and runs a turn. */
  #timerFired(input: Input): void {
    if (this.#stopped) return;
    this.#core.step(input);
    this.#turn();
  }

  #tickAt(nowMs: number): Input {
    return { type: "tick", nowMs: this.#awake.advance(nowMs), random: this.#clock.random() };
  }

  #carryOut(effects: Effects): void {
    if (hasNoEffects(effects)) return;
    if (effects.records.length > 0) {
      this.#latency.appended(effects.firstRecord + effects.records.length - 1);
      this.#parts.storage.append(effects.records, effects.firstRecord);
    }
    for (const message of effects.messages) {
      if (!this.#held.mustWait(message)) this.#linked.transmit(message);
      else if (!this.#health.diskStalled || this.#held.size < MAX_STALLED_MESSAGES) this.#held.add(message);
    }
    this.#applier.push(effects.chosen);
    for (const { proposalId, failure } of effects.failedProposals) this.#writes.failed(proposalId, failure);
    for (const outcome of effects.reads) this.#reads.outcome(outcome);
    for (const outcome of effects.changes) this.#memberRequests.changed(outcome);
    if (
      effects.events.length > 0 &&
      effects.events.some(({ type }) => type === "configurationProposed" || type === "configurationChanged")
    )
      this.#followConfiguration();
    for (const read of effects.logReads) this.#logServer.serve(read);
    if (effects.fetchSnapshot !== null) this.#snapshots.fetch(effects.fetchSnapshot.from, effects.fetchSnapshot.slot);
    if (effects.events.some(({ type }) => type === "leaderChanged")) {
      this.#probeFormerLeaders();
      this.#health.leaderChanged();
    }
    this.#publish(effects.events);
    // Run another turn: writes that were definitely not executed go to the next leader, if there is one by then.
    if (effects.failedProposals.length > 0 || effects.events.length > 0) this.#schedule();
  }

  /**
   * A leader that hangs keeps its links open, so the writes that were forwarded to it would time out. Once its link is
   * closed, those that are safe to retry go to the next leader.
   */
  #probeFormerLeaders(): void {
    for (const peer of this.#linked.all())
      if (peer !== this.#core.leader && this.#writes.waitsFor(peer)) this.#parts.links.probe?.(peer);
  }

  /** Updates the links to the new configuration. A member that was removed stops serving reads. */
  #followConfiguration(): void {
    this.#parts.links.setPeers(this.#core.peers);
    this.#left = this.#hasLeft();
    if (this.#left) this.#reads.stop(new SynodError("SYNOD_ERR_LEFT"));
  }

  /**
   * Checks the configuration, not the role: a member that learns of its removal during a pre-vote is still a candidate
   * for a moment.
   */
  #hasLeft(): boolean {
    return !isMember(this.#core.configuration, this.self);
  }

  /** Publishes events after the turn, so that observers never delay the records and messages of an election. */
  #publish(events: Effects["events"]): void {
    if (events.length === 0) return;
    this.#clock.defer(() => {
      for (const event of events) this.#parts.observer.event(event);
    });
  }

  /**
   * The next time at which a tick can have an effect, if no other input arrives first. A simulated clock can skip the
   * ticks before it, but must call `passTick` for each of them before the next input.
   */
  get quietUntilMs(): number {
    if (this.#scheduled || this.#writes.routable || this.#reads.routable) return -Infinity;
    const { lastMs, awakeMs } = this.#awake;
    const coreMs = lastMs + this.#core.quietUntilMs - awakeMs;
    if (coreMs <= lastMs) return -Infinity;
    const sweepMs = this.#needsSweep ? this.#sweptAtMs + SWEEP_MS : this.#reportedAtMs + REPORT_MS;
    return Math.min(coreMs, sweepMs) - ROUNDING_MS;
  }

  /** Whether a sweep has more to do than its periodic reports. */
  get #needsSweep(): boolean {
    const waiting = this.#writes.sizes.held + this.#reads.held + this.#memberRequests.held;
    return (
      waiting > 0 || this.#snapshots.busy || this.#applier.paused || this.#writes.keepsTime || this.#watches.size > 0
    );
  }

  /** Stands in for a tick that was skipped before `quietUntilMs`. It only advances the clock. */
  passTick(nowMs: number): void {
    this.#core.step(this.#tickAt(nowMs));
    this.#logClock.tick(nowMs);
    if (nowMs - this.#sweptAtMs >= SWEEP_MS) this.#sweptAtMs = nowMs;
  }

  #tick(): void {
    const nowMs = this.#clock.nowMs();
    this.#logClock.tick(nowMs);
    // Defer the tick until waiting messages are handled, so that a heartbeat that has already arrived beats the
    // election timer.
    this.#clock.defer(() => {
      this.#leaderTimers.tick();
      if (!this.#stopped) this.#timerFired(this.#tickAt(nowMs));
    });
    if (nowMs - this.#sweptAtMs >= SWEEP_MS) this.#sweep(nowMs);
  }

  #sweep(nowMs: number): void {
    this.#sweptAtMs = nowMs;
    this.#writes.expire();
    this.#writes.keepTime();
    this.#reads.expire();
    this.#tickWatches();
    this.#memberRequests.tick();
    this.#snapshots.tick();
    if (this.#applier.paused && !this.#snapshots.fetching) this.#agreement.replaceState();
    this.#snapshots.closeIdle();
    this.#history.tick();
    if (nowMs - this.#reportedAtMs < REPORT_MS) return;
    this.#reportedAtMs = nowMs;
    this.#noteFirstContact();
    this.#agreement.report();
    this.#health.tick();
    this.#space.tick();
    this.#raise.advance();
    this.#memory.tick();
    this.#latency.tick();
  }

  #tickWatches(): void {
    if (this.#watches.size === 0) return;
    const refusal = this.#watchRefusal();
    if (refusal === null) this.#watches.tick();
    else this.#watches.endAll(refusal);
  }

  // Snapshots.

  /** Even a wrong state never goes back to an earlier slot, because the entries in between have left the queue. */
  #needsSnapshot(slot: Slot): boolean {
    return this.#applier.paused ? slot >= this.#applier.slot : slot > this.#applier.slot;
  }

  /**
   * Replaces the state with a snapshot that is on disk. The old state is discarded first, because there may not be
   * enough memory for both (rule 15a, full memory). Until the new one is loaded, this member votes but serves no
   * requests. If its process ends in between, the next process starts from the snapshot.
   */
  async #replaceState(handle: SnapshotHandle): Promise<void> {
    if (this.#stopped) return;
    if (this.#needsSnapshot(handle.slot)) {
      assert(handle.cluster === this.#parts.bootstrap.cluster, "an installed snapshot belongs to this cluster");
      const { limits } = this.state;
      this.#applier.giveUp();
      const starting = new SynodError("SYNOD_ERR_STARTING");
      this.#reads.stop(starting);
      this.#watches.endAll(starting);
      try {
        // Wait for a later turn, when nothing on the stack refers to the old state anymore.
        await new Promise<void>((resolve) => this.#clock.defer(resolve));
        this.#parts.collectGarbage?.();
        const state = await restoreState(this.#parts.storage, limits);
        if (this.#stopped) return;
        this.#install(handle, state);
      } catch (error) {
        this.fence(fenceOf(error) ?? { kind: "disk", reason: `the snapshot cannot be read: ${String(error)}` });
        throw error;
      }
    }
    this.#step({ type: "snapshotTaken", handle });
  }

  /** Replaces the state, the core's log and the queue of chosen entries in one turn (rule 6, same slot, same state). */
  #install(handle: SnapshotHandle, state: StateMachine): void {
    // Effects that are still pending refer to the old state, so carry them out first.
    this.#carryOut(this.#core.takeEffects());
    this.#applier.install(handle, state);
    this.#agreement.reset();
    this.#core.step({ type: "snapshotInstalled", handle });
  }

  #snapshotsPort(): MemberSnapshotsDeps {
    return {
      freeze: () => this.#freeze(),
      workSinceSnapshot: () => this.state.workSinceSnapshot,
      taken: (handle) => this.#step({ type: "snapshotTaken", handle }),
      send: (to, message) => this.#linked.send(to, message),
      needs: (slot) => this.#needsSnapshot(slot),
      install: (handle) => this.#replaceState(handle),
      laggingThrough: () => this.#core.laggingThrough,
      kept: (above) => this.#core.step({ type: "logKept", above }),
      busy: () => this.#writes.sizes.held > 0,
      collectGarbage: () => this.#parts.collectGarbage?.(),
      warning: (message, error) => this.#parts.observer.warning(message, error),
      unreadable: (error) => this.#unreadable("a snapshot could not be sent", error),
    };
  }

  #freeze(): ReturnType<MemberSnapshotsDeps["freeze"]> {
    const { slot, paused, canSnapshot, state } = this.#applier;
    if (paused || this.#agreement.undecided || !canSnapshot || slot <= this.#core.status().snapshotSlot) return null;
    // After a restart, replay the log on disk first. A snapshot taken halfway would barely shorten it.
    if (this.replaying) return null;
    state.forgetWork();
    return { handle: { ...this.#applier.handle(), promised: this.#core.ballot }, snapshot: state.snapshot() };
  }

  // The ports through which the member's components access it.

  #applierPort(): ConstructorParameters<typeof Applier>[0] {
    return {
      nowMs: () => this.#clock.nowMs(),
      applied: (proposalId: number, results: readonly Result[]) => {
        this.#parts.observer.applied?.(results);
        if (this.#writes.isPacing) this.#schedule();
        this.#writes.applied(proposalId, results);
      },
      compacting: () => this.#watches.changed(),
      checkpoint: (slot, checksum) => this.#agreement.applied(slot, checksum),
    };
  }

  #logPort(): LogServerDeps {
    return {
      answer: (read, values) => {
        this.#parts.observer.logRead?.(values.reduce((sum, value) => sum + value.length, 0));
        this.#step({ type: "logRead", read, values });
      },
      failed: (error) => {
        this.#unreadable("log entries could not be read for a peer", error);
        // The next read may fail as well. The peer can fetch a new snapshot instead.
        if (this.#fence === null) this.#snapshots.request();
      },
    };
  }

  #agreementPort(): ConstructorParameters<typeof CorruptionCheck>[1] {
    return {
      configuration: () => this.#core.configuration,
      isLinked: (member) => this.#linked.has(member),
      send: (to, message) => this.#linked.send(to, message),
      paused: () => this.#applier.paused,
      differs: (error) => {
        this.#parts.observer.warning(error.message, error);
        this.#reads.stop(error);
        this.#watches.endAll(error);
      },
      pause: () => {
        this.#applier.pause();
        this.#core.step({ type: "transferLeadership", target: null });
      },
      random: () => this.#clock.random(),
      // This member's own snapshot may hold the wrong state too. Only a newer snapshot can replace it.
      replaceBy: (source) =>
        this.#snapshots.fetch(source, Math.max(this.#applier.slot, this.#core.status().snapshotSlot + 1) as Slot),
    };
  }

  #raisePort(): VersionUpgradeDeps {
    const { storage, observer } = this.#parts;
    return {
      leads: () => this.#core.leads,
      peers: () => this.#core.peers.filter(({ id }) => id !== this.self),
      understoodBy: (peer) => this.#linked.versionOf(peer),
      stateVersion: () => this.state.version,
      folderVersion: () => storage.stateVersion,
      allowVersion: (version) => storage.allowVersion(version),
      send: (to, message) => this.#linked.send(to, message),
      propose: (version, done) => {
        this.#writes.submit(encodeCommand({ type: "upgradeStateVersion", version }), done, THIS_LEADER);
        this.#schedule();
      },
      warning: (message, error) => observer.warning(message, error),
    };
  }

  #spacePort(): ConstructorParameters<typeof SpaceGuard>[1] {
    return {
      nowMs: () => this.#clock.nowMs(),
      configuration: () => this.#core.configuration,
      leads: () => this.#core.leads,
      handOverMs: () => this.waitMs("handOver"),
      stats: () => this.#parts.storage.stats(),
      peers: () => this.#linked.all(),
      send: (to, message) => this.#linked.send(to, message),
      step: (input) => this.#core.step(input),
      requestSnapshot: () => this.#snapshots.request(),
    };
  }

  #healthPort(): HealthDeps {
    return {
      nowMs: () => this.#awake.awakeMs,
      ownProblem: () => this.#ownProblem(),
      appliedSlot: () => this.#applier.slot,
      stats: () => this.#parts.storage.stats(),
      send: (to, message) => this.#linked.send(to, message),
      diskStalled: (stalled) => {
        this.#parts.observer.diskStalled?.(stalled);
        if (stalled) this.#reads.stop(new SynodError("SYNOD_ERR_DISK_STALLED"));
      },
    };
  }

  #memoryPort(): ConstructorParameters<typeof MemoryGuard>[1] {
    return {
      configuration: () => this.#core.configuration,
      leads: () => this.#core.leads,
      stateBytes: () => this.state.bytes,
      peers: () => this.#linked.all(),
      send: (to, message) => this.#linked.send(to, message),
      changed: (full) => this.#parts.observer.memorySpace?.(full),
    };
  }

  #historyPort(): ConstructorParameters<typeof HistoryKeeper>[0] {
    return {
      nowMs: () => this.#clock.nowMs(),
      history: () => this.state,
      mayCompact: () => this.#leads,
      isFreeing: () => this.#applier.freeing,
      isTight: () => this.#memory.tight,
      compact: (revision, done) => {
        this.#writes.submit(encodeCommand({ type: "compact", revision, retry: NO_RETRY }), done, THIS_LEADER);
        this.#schedule();
      },
    };
  }

  /** Whether this member is the leader and its state is loaded. */
  get #leads(): boolean {
    return this.#core.leads && !this.#applier.replacing;
  }

  /**
   * Whether writes must wait, because a member could not hold more of the log in memory. That concerns the entries
   * since the last snapshot, which a restart loads, those that wait for the disk, and those that a voter cannot apply
   * yet.
   */
  get #logIsFull(): boolean {
    const { bytesSinceSnapshot, waitingBytes } = this.#parts.storage.stats();
    return (
      bytesSinceSnapshot >= 1.5 * this.#plan.logBytes ||
      waitingBytes >= MAX_UNSYNCED_BYTES ||
      this.#core.waitsForCatchUp
    );
  }

  #writePort(): ConstructorParameters<typeof WriteRouter>[0] {
    const { observer } = this.#parts;
    return {
      nowMs: () => this.#clock.nowMs(),
      timeoutMs: () => this.waitMs("request"),
      logTime: () => this.#logClock.read(this.#core.ballot, this.#applier.state, this.#clock.nowMs()),
      hasLeases: () => this.#applier.state.hasLeases,
      leads: () => this.#leads,
      roomBytes: () => this.#core.roomBytes,
      campaigns: () => this.#core.isCampaigning,
      stateVersion: () => this.state.version,
      understoodBy: (peer) => this.#linked.versionOf(peer) ?? STATE_VERSIONS.first,
      tooNew: () => this.#raise.refusal(),
      linkedLeader: () => this.#linkedLeader(),
      linkedCandidate: () => this.#linkedCandidate(),
      full: () => this.#space.refusesGrowth,
      memoryFull: () => this.#memory.full,
      logFull: () => this.#logIsFull,
      weigh: (command) => this.state.weigh(command),
      propose: (proposalId, commands, grows) => this.#core.step({ type: "propose", proposalId, commands, grows }),
      forward: (to, id, commands) => this.#linked.send(to, { type: "forward", id, commands }),
      ended: (outcome, commands, seconds) => {
        observer.proposalsEnded(outcome, commands);
        if (outcome === "chosen") observer.committed(seconds);
      },
    };
  }

  #readPort(): ConstructorParameters<typeof ReadRouter>[0] {
    return {
      nowMs: () => this.#clock.nowMs(),
      timeoutMs: () => this.waitMs("request"),
      knowsLeader: () => this.#core.leads || this.#linkedLeader() !== null,
      ask: (readId) => this.#core.step({ type: "read", readId }),
      appliedSlot: () => this.#applier.slot,
    };
  }

  #memberRequestPort(): ConstructorParameters<typeof MemberRequests>[0] {
    return {
      nowMs: () => this.#clock.nowMs(),
      leads: () => this.#core.leads,
      waitMs: (wait) => this.waitMs(wait),
      left: () => this.#left,
      linkedLeader: () => this.#linkedLeader(),
      ask: (leader, id, request) => this.#linked.send(leader, { type: "memberRequest", id, request }),
      change: (request) => this.#step({ type: "changeConfiguration", request }),
      transfer: (target) => this.#beginTransfer(target),
      view: () => this.membersView(),
    };
  }

  #beginTransfer(target: MemberId): SynodError | null {
    const refusal = this.refuseSuccessor(target);
    if (refusal === null && target !== this.self) this.transferLeadership(target);
    return refusal;
  }

  #linkedLeader(): MemberId | null {
    const { leader } = this.#core;
    return leader !== null && leader !== this.self && this.#linked.has(leader) ? leader : null;
  }

  #linkedCandidate(): MemberId | null {
    const { candidate } = this.#core;
    return candidate !== null && this.#linked.has(candidate) ? candidate : null;
  }

  /** Resolves when every read and write has been answered, or after a few commits. */
  drained(): Promise<void> {
    const untilMs = this.#clock.nowMs() + this.waitMs("drain");
    return new Promise((resolve) => {
      const stopPolling = this.#clock.every(DRAIN_POLL_MS, () => {
        const open = this.#writes.sizes.held + this.#reads.held;
        if (open > 0 && this.#clock.nowMs() < untilMs) return;
        stopPolling();
        resolve();
      });
    });
  }

  /** Answers all open requests and stops. The caller closes the storage and the links. */
  async stop(): Promise<void> {
    if (this.#stopped) return;
    this.#stopped = true;
    this.#stopTicks();
    this.#writes.stop();
    this.#memberRequests.stop();
    this.#reads.stop(new SynodError("SYNOD_ERR_STOPPING"));
    this.#watches.endAll(new SynodError("SYNOD_ERR_STOPPING"));
    this.#logServer.stop();
    await this.#snapshots.stop();
  }
}
