import { assert } from "../../base/codec/assert.ts";
import { bound } from "../../base/codec/bound.ts";
import type { Health } from "../cluster/types.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { ballotsEqual } from "../../paxos/ballot.ts";
import { isMember } from "../../paxos/configuration.ts";
import type { PaxosCore } from "../../paxos/core.ts";
import type { MemberId, Slot } from "../../paxos/ids.ts";
import type { Effects, ChosenEntry } from "../../paxos/interface.ts";
import { hasNoEffects } from "../../paxos/outbox.ts";
import type { SnapshotHandle } from "../../paxos/records.ts";
import type { Result } from "../state-machine.ts";
import type { Fork } from "../state/commands.ts";
import type { ReplicatedState, ResultOf } from "../state/replicated-state.ts";
import { type Fence, fenceOf } from "../storage/directory/fence-file.ts";
import type { Applier } from "./apply/applier.ts";
import { restoreState } from "./apply/restore-state.ts";
import { HeldMessages } from "./peers/held-messages.ts";
import { LeaderTimers } from "./leader-timers.ts";
import type { MemberClock, MemberParts, StateListener } from "./member-parts.ts";
import { faultOfPeer } from "./peers/peer-check.ts";
import type { PeerMessage } from "./peers/peer-messages.ts";
import type { ReadAnswer } from "./reads/read-router.ts";
import type { MemoryQuota } from "./quota/memory-quota.ts";
import { NO_SPACE } from "./quota/no-space.ts";
import { healthOf, MemberStatus, type Problem, type StatusView } from "./status.ts";
import type { Wait } from "./request-timeouts.ts";
import { Context } from "./context.ts";
import { Components } from "./components.ts";
import { Sweeper } from "./sweeper.ts";
import { Ticker } from "./ticker.ts";
import type { WriteDone } from "./writes/write.ts";
import type { MemberRequest, MembersView, MemberAnswer } from "./peers/member-request-codec.ts";

/** How many messages may wait for a disk that does not respond. Further ones are dropped, as if they had been lost. */
const MAX_STALLED_MESSAGES = bound("stalledMessages", 16);

/**
 * Runs one member: passes inputs to the Paxos core and carries out the effects that the core returns.
 *
 * All inputs of one turn of the event loop are collected first. Their effects are then carried out together, so that
 * messages, WAL records and applied entries are batched. To follow a write, read `WriteAdmission.submit`, `#turn` and
 * `#applied`.
 */
export class Member<S extends ReplicatedState = ReplicatedState> {
  readonly self: MemberId;
  readonly status: StatusView;
  readonly clock: MemberClock;
  /** The entry point for writes. See `WriteAdmission`. */
  readonly writes: {
    submit(command: Uint8Array, done: WriteDone<ResultOf<S>>): void;
    submitAsLeader(command: Uint8Array, done: WriteDone<ResultOf<S>>): void;
  };
  readonly core: Pick<
    PaxosCore,
    "status" | "ballot" | "configuration" | "leader" | "isTransferring" | "peers" | "timeouts" | "electionTimeoutMs"
  >;
  readonly applier: Pick<Applier, "midEntry" | "leaderChanges" | "positions" | "freeing">;
  readonly memory: Pick<MemoryQuota, "own" | "counted" | "full" | "exhausted" | "smallestQuota">;
  readonly #status = new MemberStatus();
  readonly #context: Context;
  readonly #components: Components;
  readonly #held = new HeldMessages();
  readonly #leaderTimers: LeaderTimers;
  readonly #ticker: Ticker;
  /** The size of the unapplied entries, as last reported to the core. */
  #unappliedBytes = 0;

  constructor(parts: MemberParts<S>) {
    const context = (this.#context = new Context(parts, this.#status, () => this.#turn()));
    ({ self: this.self, status: this.status, core: this.core, applier: this.applier, clock: this.clock } = context);
    if (!isMember(this.core.configuration, this.self)) this.#status.leaveCluster();
    this.#components = new Components(context, this.#status, (handle) => this.#replaceState(handle));
    this.writes = this.#components.admission as typeof this.writes;
    this.memory = this.#components.memory;
    this.#leaderTimers = new LeaderTimers(context);
    this.#ticker = new Ticker(context, new Sweeper(this.#components, context.listeners));
    this.#components.states?.applied();
    context.schedule();
  }

  // Client requests.

  /** Starts a linearizable read. Calls `answer` with null once the state is recent enough to read, or with an error. */
  read(answer: ReadAnswer): void {
    const { refusal } = this.status;
    if (refusal !== null) return answer(refusal);
    this.#components.reads.submit(answer);
    this.#context.schedule();
  }

  /** Reads applied entries, up to about `maxBytes`. There are none if the first one is gone. */
  readLog(from: Slot, through: Slot, maxBytes: number): Promise<readonly Uint8Array[]> {
    return this.#components.logServer.read(from, through, maxBytes);
  }

  /** See `MemberSnapshots.keepLogAbove`. */
  keepLogAbove(slots: readonly number[]): void {
    this.#components.snapshots.keepLogAbove(slots);
  }

  /** Schedules `ReplicatedState.reclaim`. Call it when memory can be freed although no command was applied. */
  reclaim(): void {
    this.#context.schedule();
  }

  /** Adds a listener for the rest of this member's life. */
  listen(listener: StateListener<ResultOf<S>>): void {
    this.#context.listeners.push(listener);
  }

  /** Sends a membership request to the current leader. `done` is called exactly once. */
  requestMembers(request: MemberRequest, done: (answer: MemberAnswer) => void): void {
    if (this.status.has("stopping")) return done(new SynodError("SYNOD_ERR_STOPPING"));
    this.#ticker.catchUp();
    this.#components.membership.submit(request, done);
    this.#context.schedule();
  }

  /**
   * Hands leadership to `target`, or to the most up-to-date voter if null. Returns false if no transfer is under way:
   * this member does not lead, or no voter can take over.
   */
  transferLeadership(target: MemberId | null, { stopping = false } = {}): boolean {
    this.#ticker.catchUp();
    this.#context.step({ type: "transferLeadership", target, stopping });
    return this.#context.core.isTransferring;
  }

  // One turn of the event loop.

  #turn(): void {
    const { core, parts, applier, clock, listeners } = this.#context;
    const { admission, writes, reads, health, forwardedWrites, states } = this.#components;
    const startedMs = clock.nowMs();
    this.#ticker.catchUp();
    const moreWrites = !core.collects && writes.route();
    reads.route();
    const effects = core.takeEffects();
    this.#carryOut(effects);
    const moreToApply = applier.run({
      paused: states?.pausesApply ?? false,
      applied: (entry, results) => this.#applied(entry, results),
      applying: (command) => {
        for (const listener of listeners) listener.applying?.(command);
      },
    });
    health.turnEnded(effects.events.length > 0);
    this.#reportUnapplied();
    reads.release();
    for (const listener of listeners) listener.turnEnded?.();
    if (admission.holdsBack) forwardedWrites.flush();
    parts.links.flush();
    this.#leaderTimers.update();
    if (moreWrites || moreToApply) this.#context.schedule();
    this.#ticker.plan();
    parts.observer.turnEnded((clock.nowMs() - startedMs) / 1_000);
  }

  #carryOut(effects: Effects): void {
    const { parts, applier, peers } = this.#context;
    const { membership, writes, reads, health, latency, snapshots, logServer, forks } = this.#components;
    if (hasNoEffects(effects)) return;
    if (effects.records.length > 0) {
      latency.appended(effects.firstRecord + effects.records.length - 1);
      parts.storage.append(effects.records, effects.firstRecord);
    }
    applier.push(effects.chosen);
    if (effects.chosen.length > 0) forks.chosen();
    for (const message of effects.messages) {
      if (!this.#held.mustWait(message)) peers.transmit(message);
      else if (!this.status.has("diskStalled") || this.#held.size < MAX_STALLED_MESSAGES.value) this.#held.add(message);
    }
    for (const { proposalId, failure } of effects.failedProposals) writes.failed(proposalId, failure);
    for (const outcome of effects.reads) reads.outcome(outcome);
    for (const outcome of effects.changes) membership.changed(outcome);
    if (effects.events.some(({ type }) => type === "configurationProposed" || type === "configurationChanged"))
      this.#followConfiguration();
    for (const read of effects.logReads) logServer.serve(read);
    if (effects.fetchSnapshot !== null) snapshots.fetch(effects.fetchSnapshot.from, effects.fetchSnapshot.slot);
    if (effects.events.some(({ type }) => type === "leaderChanged")) {
      this.#probeFormerLeaders();
      health.leaderChanged();
      writes.forgetRefusals();
    }
    this.#publish(effects.events);
    // Schedule `#turn` again, so that writes whose proposal has failed can be routed to the next leader.
    if (effects.failedProposals.length > 0 || effects.events.length > 0) this.#context.schedule();
  }

  /** Answers the writes of an entry that this member proposed. */
  #applied({ proposalId }: ChosenEntry, results: readonly Result[]): void {
    const { admission, writes, states } = this.#components;
    states?.applied();
    if (proposalId !== null && this.status.isDiverged) writes.failed(proposalId, "unknown");
    else if (proposalId !== null) {
      this.#context.parts.observer.applied?.(results);
      // If `WritePacer` holds writes back until this entry is applied, schedule `#turn` to send them. Check before
      // `writes.applied`, after which `isPacing` can be false although those writes are still queued.
      if (admission.isPacing) this.#context.schedule();
      writes.applied(proposalId, results);
    }
    for (const listener of this.#context.listeners) listener.applied?.(results);
  }

  #reportUnapplied(): void {
    const bytes = this.#context.applier.waitingBytes;
    if (bytes !== this.#unappliedBytes) this.#context.step({ type: "unapplied", bytes });
    this.#unappliedBytes = bytes;
  }

  /**
   * Probes the links to former leaders that still owe answers. A leader that hangs keeps its links open, so the writes
   * that were forwarded to it would time out. Once its link is closed, those that are safe to retry go to the next
   * leader.
   */
  #probeFormerLeaders(): void {
    const { core, parts, peers } = this.#context;
    for (const peer of peers.all())
      if (peer !== core.leader && this.#components.writes.waitsFor(peer)) parts.links.probe?.(peer);
  }

  /** Updates the links to the new configuration. A member that was removed stops serving reads. */
  #followConfiguration(): void {
    this.#context.parts.links.setPeers(this.#context.core.peers);
    // Check the configuration, not the role: a member that learns of its removal during a pre-vote stays a candidate
    // for a moment.
    if (!isMember(this.core.configuration, this.self) && !this.status.has("removed")) this.#status.leaveCluster();
  }

  /** Publishes events after the turn, so that observers never delay the records and messages of an election. */
  #publish(events: Effects["events"]): void {
    if (events.length === 0) return;
    this.#context.clock.defer(() => {
      for (const event of events) this.#context.parts.observer.event(event);
    });
  }

  // Events from peers and the disk.

  /** Receives a message from a peer. One that cannot be decoded is dropped, like a lost message. */
  receive(from: MemberId, bytes: Uint8Array): void {
    const { core, parts, peers } = this.#context;
    if (this.status.has("stopping")) return;
    this.#ticker.catchUp();
    let message: PeerMessage;
    try {
      message = peers.read(from, bytes);
    } catch (error) {
      parts.observer.warning("a message from a peer could not be decoded", error);
      return;
    }
    if (peers.blocks(from, message)) return;
    const fault = faultOfPeer(message, parts.bootstrap.cluster, this.#context.commands, (paxos) =>
      core.faultIn(from, paxos),
    );
    if (fault !== null) {
      // Discard the invalid message and close the link, because the Paxos core assumes that its input is valid.
      parts.observer.brokeRules(from, fault);
      parts.links.drop?.(from, fault);
    } else if (this.#components.health.mayTake(message)) this.#components.handle(from, message);
    this.#context.schedule();
  }

  /** A link to `peer` is up, and both sides use `version` of the message format. */
  linkUp(peer: MemberId, version: number): void {
    this.#components.linkUp(peer, version);
  }

  linkDown(peer: MemberId): void {
    this.#ticker.catchUp();
    this.#components.linkDown(peer);
  }

  /** All WAL records up to number `record` are durable. */
  durable(record: number): void {
    if (this.status.has("stopping")) return;
    this.#ticker.catchUp();
    this.#components.latency.durable(record);
    this.#context.core.step({ type: "durable", record });
    this.#components.health.diskResponded();
    for (const message of this.#held.release(record)) this.#context.peers.transmit(message);
    // Flush the messages that waited for this sync at once, because a whole batch of writes depends on the vote among
    // them. There is only one vote per sync, so a delay would batch nothing.
    this.#context.parts.links.flush();
    this.#context.schedule();
  }

  /** The disk is full except for its reserve, or has free space again (rule 15, full disk). */
  diskSpace(full: boolean): void {
    if (this.status.has("stopping") || this.#components.space.full === full) return;
    this.#context.parts.observer.diskSpace(full);
    this.#components.space.ownDiskChanged(full);
    this.#context.schedule();
  }

  /** The disk failed: this member neither votes nor serves until it restarts (rule 15, full disk). */
  syncFailed(error: Error & { readonly code?: string }): void {
    // Do not suggest a restart if files are corrupt or missing. A start on corrupt files would fence the member for
    // good, and a start without files would create a new member.
    const isCorrupt = this.#components.repair.hasProof || error.code === "ENOENT";
    this.#status.enterFence({ kind: "disk", reason: `the disk failed: ${error.message}` }, !isCorrupt);
  }

  /** Stops this member from voting and serving. Later calls do not change the reason. */
  fence(fence: Fence): void {
    this.#status.enterFence(fence);
  }

  /**
   * Replaces the state with a snapshot that is on disk. The old state is discarded first, because there may not be
   * enough memory for both (rule 15a, full memory). Until the new one is loaded, this member votes but serves no
   * requests. If its process ends in between, the next process starts from the snapshot.
   */
  async #replaceState(handle: SnapshotHandle): Promise<void> {
    // Do nothing if the member is stopping, or if an earlier load failed, which left `loading` set and fenced the
    // member.
    if (this.status.has("stopping") || this.status.has("loading")) return;
    if (this.#components.snapshots.needs(handle.slot)) {
      assert(handle.cluster === this.#context.parts.bootstrap.cluster, "an installed snapshot belongs to this cluster");
      this.#context.applier.giveUp();
      this.#status.beginLoading();
      try {
        // Yield to the event loop before loading, so that the stack no longer keeps the old state from being garbage
        // collected.
        await new Promise<void>((resolve) => this.#context.clock.defer(resolve));
        const state = await restoreState(this.#context.parts.storage, this.#context.machine);
        if (this.status.has("stopping")) return;
        this.#install(handle, state);
      } catch (error) {
        if (error instanceof Error && "syscall" in error) this.syncFailed(error);
        else this.fence(fenceOf(error) ?? { kind: "disk", reason: `the snapshot cannot be read: ${String(error)}` });
        throw error;
      }
    }
    this.#context.step({ type: "snapshotTaken", handle });
  }

  /** Replaces the state, the core's log and the queue of chosen entries in one turn (rule 6, same slot, same state). */
  #install(handle: SnapshotHandle, state: ReplicatedState): void {
    // Effects that are still pending refer to the old state, so carry them out first.
    this.#carryOut(this.#context.core.takeEffects());
    for (const { proposalId } of this.#context.applier.install(handle, state))
      if (proposalId !== null) this.#components.writes.failed(proposalId, "unknown");
    this.#context.core.step({ type: "snapshotInstalled", handle });
    this.#status.endLoading();
    this.#components.forks.chosen();
    this.#components.states?.replaced();
    for (const listener of this.#context.listeners) listener.replaced?.();
  }

  /**
   * Advances the member's clocks without running a tick, so that a clock that fires timers rarely is not mistaken for a
   * pause of the process. See `Ticker.pass`.
   */
  passTick(nowMs: number): void {
    this.#ticker.pass(nowMs);
  }

  /**
   * Answers all open requests and stops. `graceful-shutdown.ts` has what comes before. The caller closes storage and
   * links.
   */
  async stop(): Promise<void> {
    if (this.status.has("stopping")) return;
    this.#components.forks.report();
    this.#components.states?.stop();
    this.#status.stop();
    this.#ticker.stop();
    this.#components.membership.stop();
    await this.#components.snapshots.stop();
    await this.#components.repair.stop();
  }

  // Read-only accessors for the server and the simulator. `Context` and the components document each value.

  get state(): S {
    return this.#context.state as S;
  }

  get appliedSlot(): Slot {
    return this.#context.applier.slot;
  }

  /** The newest known log time, for readers. In an idle cluster it is ahead of `state.logTimeMs`. */
  get logTimeMs(): number {
    return this.#context.logClock.knownMs(this.state);
  }

  /**
   * Whether the applied state includes the latest election: this member is in contact with a leader, and has applied
   * that leader's barrier (its first entry).
   */
  get knowsLatestElection(): boolean {
    const { inContact, ballot } = this.core.status();
    return inContact && ballotsEqual(ballot, this.#context.applier.leaderBallot);
  }

  get forks(): readonly Fork[] {
    return [...this.#components.forks.forks, ...(this.#components.states?.alarms ?? [])];
  }

  get leads(): boolean {
    return this.#context.core.leads;
  }

  get electionMs(): number {
    return this.#context.electionMs;
  }

  get mayPropose(): boolean {
    return this.#context.mayPropose;
  }

  get awakeMs(): number {
    return this.#context.awake.awakeMs;
  }

  get diskFull(): boolean {
    return this.#components.space.full;
  }

  /** Why the cluster refuses writes that grow the state. Only the leader reports full disks. */
  get refusals(): string[] {
    const disk = this.#context.core.leads && this.#components.space.refusesGrowth;
    return [...(this.memory.exhausted ? [NO_SPACE.memory] : []), ...(disk ? [NO_SPACE.disk] : [])];
  }

  /** Whether this member's state may be many seconds old, although it hears a leader. */
  get lags(): boolean {
    return this.#components.health.lags;
  }

  get problem(): Problem | null {
    return this.#components.health.problem();
  }

  /** Whether this member is live, and whether it is ready (rule 9a, health). */
  health(): Health {
    return healthOf(this.problem);
  }

  /** Whether `member` is live, as far as this member knows. A peer that has not reported counts as live. */
  isLive(member: MemberId): boolean {
    return member === this.self ? this.health().live : this.#components.health.isPeerLive(member);
  }

  membersView(): MembersView {
    return this.#components.membership.view();
  }

  waitMs(wait: Wait): number {
    return this.#context.waitMs(wait);
  }

  /** The length of each bounded queue, by its name in the metrics. */
  queues() {
    const { admission, writes, reads, membership } = this.#components;
    return {
      writes: admission.sizes.held,
      writesWaiting: admission.sizes.waiting,
      ...writes.inFlight,
      reads: reads.held,
      memberRequests: membership.held,
      apply: this.#context.applier.waiting,
      heldMessages: this.#held.size,
    };
  }
}
