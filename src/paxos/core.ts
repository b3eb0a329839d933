import { assert, unreachable } from "../base/codec/assert.ts";
import { Acceptor } from "./acceptor.ts";
import { type Ballot, ballotsEqual } from "./ballot.ts";
import { CatchUpServer } from "./catch-up-server.ts";
import { ChosenStall } from "./chosen-stall.ts";
import {
  allMembers,
  assertConfiguration,
  type Configuration,
  isMember,
  isVoter,
  type MemberInfo,
} from "./configuration.ts";
import type { Context } from "./context.ts";
import { DiskStall } from "./disk-stall.ts";
import { Election } from "./election.ts";
import type { MemberProgress } from "./followers.ts";
import { FollowerRole } from "./follower-role.ts";
import { ForwardedReads } from "./forwarded-reads.ts";
import type { MemberId, Slot } from "./ids.ts";
import {
  type ChangeRequest,
  DEFAULT_LIMITS,
  DEFAULT_TIMINGS,
  type Effects,
  type Input,
  type Limits,
  type LogRead,
  type Role,
  type Timings,
} from "./interface.ts";
import type { Leader } from "./leader.ts";
import { LeadershipTransfer } from "./leadership-transfer.ts";
import { Learner } from "./learner.ts";
import { Timeouts } from "./measured-timeouts.ts";
import { faultIn } from "./message-check.ts";
import type { Message, ValueBytes } from "./messages.ts";
import { Outbox } from "./outbox.ts";
import { Pacemaker } from "./pacemaker.ts";
import { Proposals } from "./proposals.ts";
import { Proposer } from "./proposer.ts";
import type { AppliedPrefix, WalRecord, RecoveredState } from "./records.ts";
import { type LogEntry, ReplicaLog } from "./replica-log.ts";

export interface CoreOptions {
  readonly self: MemberId;
  /** The configuration of the bootstrap record. A newer one, from the snapshot or the log, replaces it. */
  readonly configuration: Configuration;
  /**
   * The slot of the entry that set `configuration`, for a member that joined later. 0: the cluster was bootstrapped
   * with it.
   */
  readonly configurationSlot?: Slot;
  readonly recovered: RecoveredState;
  /** The slots that the state already includes. Default: those of the recovered snapshot. */
  readonly applied?: AppliedPrefix;
  readonly timings?: Partial<Timings>;
  readonly limits?: Partial<Limits>;
  /**
   * Whether a leader sends new entries first to just a quorum, and to the other followers a little later (see
   * `Thrift`). It is always on in a real member, and off in the Paxos lessons.
   */
  readonly thrifty?: boolean;
  /**
   * The first nonce of this boot. It is random, so a late response to a message from the previous boot matches nothing.
   */
  readonly nonceSeed: number;
  /**
   * A random number that this process puts into its barriers (the first entry of each new leader). Two barriers then
   * differ even if a member with a restored disk reuses a ballot.
   */
  readonly boot?: number;
}

/** The role, leader and log positions of a member, as `PaxosCore.status` reports them. */
export interface CoreStatus {
  readonly role: Role;
  readonly leader: MemberId | null;
  /** The highest ballot that this member has promised. It is the leader's, if this member follows one. */
  readonly ballot: Ballot;
  /** Whether this member leads and may serve clients, because its barrier (its first new entry) is chosen. */
  readonly ready: boolean;
  /**
   * Whether this member heard from its leader within the last election timeout. On the leader: whether it heard from a
   * quorum.
   */
  readonly inContact: boolean;
  readonly chosenThrough: Slot;
  /**
   * The highest slot that this member or any other has reported as chosen. `chosenThrough <= knownChosenThrough`; the
   * slots between them are still missing here.
   */
  readonly knownChosenThrough: Slot;
  readonly lastSlot: Slot;
  readonly snapshotSlot: Slot;
  readonly leaderBallot: Ballot;
  readonly configuration: Configuration;
  readonly configurationSlot: Slot;
  /**
   * Whether the latest membership change is complete (rule 16a, change done). Null on members that do not lead: they
   * cannot know.
   */
  readonly configurationDone: boolean | null;
  readonly unchosenBytes: number;
  readonly pendingProposals: number;
  /** For how many milliseconds records have waited for the disk without any progress. 0: none waits. */
  readonly diskWaitMs: number;
  /** For how many milliseconds accepted slots have waited to be chosen without any progress. 0: none waits. */
  readonly chosenWaitMs: number;
}

/**
 * Multi-Paxos for one member, as a pure state machine: `step` takes one input, `takeEffects` returns what the caller
 * must do.
 *
 * The core reads no clock, draws no random numbers and does no I/O (rule 27, pure core). The same code runs in a
 * member, in the tests and in the simulator.
 *
 * This class passes each input to the part that handles it, and runs the parts in order: see README.md.
 */
export class PaxosCore {
  readonly #context: Context;
  readonly #outbox = new Outbox();
  readonly #proposals = new Proposals(this.#outbox);
  readonly #proposer: Proposer;
  readonly #acceptor: Acceptor;
  readonly #learner: Learner;
  readonly #followerRole: FollowerRole;
  readonly #forwardedReads: ForwardedReads;
  readonly #catchUpServer: CatchUpServer;
  readonly #pacemaker: Pacemaker;
  readonly #election: Election;
  readonly #transfer: LeadershipTransfer;
  readonly #diskStall: DiskStall;
  readonly #chosenStall: ChosenStall;
  /**
   * The WAL keeps the entries above this slot for lagging peers and backup archivers, despite snapshots; null if it
   * keeps none.
   */
  #keptAbove: Slot | null = null;

  constructor(options: CoreOptions) {
    const { recovered, applied = recovered.snapshot } = options;
    const bootstrap = {
      configuration: options.configuration,
      configurationSlot: options.configurationSlot ?? (0 as Slot),
    };
    const { configuration, configurationSlot } =
      applied !== null && applied.configurationSlot >= bootstrap.configurationSlot ? applied : bootstrap;
    assertConfiguration(configuration);
    let nonce = options.nonceSeed;
    const timings = { ...DEFAULT_TIMINGS, ...options.timings };
    this.#context = {
      self: options.self,
      boot: options.boot,
      timings,
      timeouts: new Timeouts(options.self, timings, () => this.#context.configuration),
      limits: { ...DEFAULT_LIMITS, ...options.limits },
      thrifty: options.thrifty ?? false,
      outbox: this.#outbox,
      log: new ReplicaLog(recovered, applied?.slot),
      sick: new Set(),
      behind: new Set(),
      linksDown: new Set(),
      fenced: false,
      diskFull: false,
      diverged: false,
      nowMs: 0,
      random: 0,
      configuration,
      nextNonce: () => ++nonce,
    };
    const context = this.#context;
    const proposals = this.#proposals;
    const start = { applied, configurationSlot, recoveredThrough: recovered.chosenThrough };
    const acceptor = (this.#acceptor = new Acceptor(context, recovered));
    const learner = (this.#learner = new Learner(context, proposals, start));
    const forwardedReads = (this.#forwardedReads = new ForwardedReads(context));
    const catchUpServer = (this.#catchUpServer = new CatchUpServer(context, acceptor));
    const diskStall = (this.#diskStall = new DiskStall(context));
    const chosenStall = (this.#chosenStall = new ChosenStall(context, acceptor, learner));
    const election = (this.#election = new Election(context, acceptor, chosenStall, recovered.promised.round > 0));
    const parts = { acceptor, learner, proposals, forwardedReads, catchUpServer, diskStall, chosenStall, election };
    const proposer = (this.#proposer = new Proposer(context, parts));
    this.#followerRole = new FollowerRole(context, { ...parts, proposer });
    this.#transfer = new LeadershipTransfer(context, { ...parts, proposer, followerRole: this.#followerRole });
    this.#pacemaker = new Pacemaker(context, { ...parts, proposer, transfer: this.#transfer });
    learner.applyChosen();
  }

  /** The rule that a peer's message breaks; null if it may be passed to `step`. */
  faultIn(from: MemberId, message: Message): string | null {
    const { self, log } = this.#context;
    return faultIn(from, message, {
      self,
      round: this.#acceptor.promised.round,
      leader: this.#leader?.phaseTwo ?? null,
      conflictsWith: (slot, value) => log.conflictsWith(slot, value),
    });
  }

  /** Handles one input. Its effects are buffered until `takeEffects` is called. */
  step(input: Input): void {
    switch (input.type) {
      case "message":
        return this.#receive(input.from, input.message);
      case "tick":
        return this.#tick(input.nowMs, input.random);
      case "propose":
        return this.#propose(input.proposalId, input.commands, input.grows ?? true);
      case "read":
        return this.#read(input.readId);
      case "release":
        return this.#leader?.replication.release();
      case "durable":
        return this.#durable(input.record);
      case "fenced":
        this.#proposer.withdraw("fenced");
        this.#context.fenced = true;
        return this.#forwardedReads.abandon();
      case "diskFull":
      case "diskFree":
        this.#context.diskFull = input.type === "diskFull";
        return;
      case "diverged":
        this.#context.diverged = input.diverged;
        if (input.diverged) this.#proposer.withdraw("diverged");
        return;
      case "peerDisk":
        return this.#election.setPeerDiskFull(input.peer, input.full);
      case "health":
        return this.#noteHealth(input.member, input);
      case "logRead":
        return this.#answerFromDisk(input.read, input.values);
      case "snapshotTaken":
        return this.#truncate(input.handle.slot);
      case "logKept":
        this.#keptAbove = input.above;
        return this.#truncate(this.#context.log.snapshotSlot);
      case "unapplied":
        return this.#learner.catchUp.noteUnapplied(input.bytes);
      case "snapshotInstalled":
        if (this.#followerRole.installSnapshot(input.handle)) this.#pacemaker.startPreVote();
        return;
      case "latency":
        return this.#context.timeouts.note(input.member, input.latency);
      case "linkUp":
        return this.#linkChanged(input.peer, true);
      case "linkDown":
        return this.#linkChanged(input.peer, false);
      case "transferLeadership":
        if (this.#leader !== null) this.#transfer.start(this.#leader, input.target, input.stopping);
        return;
      case "changeConfiguration":
        return this.#change(input.request);
      case "campaign":
        if (this.#leader === null) this.#pacemaker.startPreVote();
        return;
      default:
        return unreachable(input);
    }
  }

  #receive(from: MemberId, message: Message): void {
    if (this.#context.fenced) return;
    switch (message.type) {
      case "preVote":
        return this.#pacemaker.handlePreVote(from, message);
      case "preVoteReply":
        return this.#pacemaker.handlePreVoteReply(from, message);
      case "prepare":
        return this.#followerRole.handlePrepare(from, message);
      case "promise":
        return this.#proposer.handlePromise(from, message);
      case "promiseNeedsSnapshot":
        return (this.#proposer.phaseOne ?? this.#leader?.reconfiguration.phaseOne)?.handlePromiseNeedsSnapshot(
          from,
          message,
        );
      case "reject":
        return this.#pacemaker.handleReject(message);
      case "accept":
        return this.#followerRole.handleAccept(from, message);
      case "accepted":
        return this.#leader?.handleAccepted(from, message);
      case "acceptGap":
        return this.#leader?.replication.handleAcceptGap(from, message);
      case "heartbeat":
        return this.#followerRole.handleHeartbeat(from, message);
      case "heartbeatReply":
        this.#leader?.replication.handleHeartbeatReply(from, message);
        return this.#learner.catchUp.noteChosen(from, message.chosenThrough);
      case "catchUp":
        return this.#catchUpServer.answer(from, { ...message, ...this.#leader?.replication.narrow(from, message) });
      case "chosenEntries":
        return this.#followerRole.handleChosenEntries(from, message);
      case "needsSnapshot":
        this.#leader?.replication.skip(from, message.snapshotSlot);
        return this.#learner.catchUp.requestSnapshot(from, message.snapshotSlot);
      case "readIndexRequest":
        return this.#proposer.readIndexRounds?.add({ follower: from, nonce: message.nonce });
      case "readIndexReply":
        return this.#forwardedReads.handleReply(message);
      case "transferLeadership":
        return this.#transfer.handleTransfer(from, message);
      case "resign":
        return this.#transfer.handleResign(from, message);
      default:
        return unreachable(message);
    }
  }

  /**
   * Returns the effects of all inputs since the last call. Call it once after each group of inputs.
   *
   * The order of the steps matters: first apply the chosen entries, since they can change the configuration, and only
   * then run the rest.
   */
  takeEffects(): Effects {
    this.#learner.applyChosen();
    this.#proposer.phaseOne?.ask();
    this.#proposer.maybeWin();
    this.#acceptor.flushAck();
    if (this.#leader !== null) this.#pumpLeader(this.#leader);
    if (this.#leader === null) this.#forwardedReads.pump(this.#election.leader);
    this.#learner.catchUp.pump();
    if (!this.#context.fenced) this.#learner.recordChosen();
    this.#diskStall.noteRecords();
    this.#chosenStall.update();
    this.#assertInvariants();
    return this.#outbox.take();
  }

  #pumpLeader(leader: Leader): void {
    leader.noticeChosen();
    if (leader.reconfiguration.excluded) return this.#transfer.afterRemoval(leader);
    if (leader.reconfiguration.overtaken) return this.#pacemaker.campaignAgain();
    const resigns = this.#transfer.pump(leader);
    this.#proposer.readIndexRounds?.pump();
    leader.replication.pump();
    // Resign only after sending the last accepts, because voters reject them once they have promised the successor.
    if (resigns) this.#transfer.resign(leader);
  }

  #assertInvariants(): void {
    const { log, self, fenced } = this.#context;
    const leads = this.#leader !== null;
    assert(!leads || this.#proposer.phaseOne === null, "a leader does not campaign");
    assert(leads === (this.#election.leader === self), "a member follows itself exactly while it leads");
    const { promised } = this.#acceptor;
    const own = this.#leader ?? this.#proposer.phaseOne;
    assert(own === null || ballotsEqual(own.ballot, promised), "a proposer yields before a higher promise");
    assert(!fenced || own === null, "a fenced member neither leads nor campaigns");
    log.assertInvariants();
    this.#acceptor.assertInvariants();
    this.#learner.assertInvariants();
  }

  #tick(nowMs: number, random: number): void {
    assert(nowMs >= this.#context.nowMs, "the core's clock never goes back");
    assert(random >= 0 && random < 1, "a tick's random number is in [0, 1)");
    this.#context.nowMs = nowMs;
    this.#context.random = random;
    this.#pacemaker.tick();
  }

  #propose(proposalId: number, commands: readonly Uint8Array[], grows: boolean): void {
    assert(commands.length > 0, "a proposal has at least one command");
    if (this.#leader === null) return this.#outbox.failProposal(proposalId, "notLeader");
    if (this.#context.diskFull && grows) return this.#outbox.failProposal(proposalId, "diskFull");
    this.#leader.propose(proposalId, commands);
  }

  #read(readId: number): void {
    if (this.#proposer.readIndexRounds !== null) this.#proposer.readIndexRounds.add({ readId });
    else if (this.#context.fenced) this.#outbox.answerRead({ readId, ok: false });
    else this.#forwardedReads.add(readId);
  }

  #change(request: ChangeRequest): void {
    const leader = this.#leader;
    const failure = leader === null ? "notLeader" : this.#transfer.beforeChange(leader, request);
    if (failure === null) leader?.change(request);
    else this.#outbox.answerChange({ changeId: request.changeId, ok: false, failure });
  }

  #durable(record: number): void {
    this.#diskStall.markDurable(record);
    if (this.#context.fenced) return;
    this.#learner.ownDurable(record);
    this.#proposer.ownDurable(record);
    this.#context.log.evict(this.#learner.durableThrough, this.#context.limits.maxChosenBytes);
  }

  #answerFromDisk({ peer, request }: LogRead, values: readonly ValueBytes[]): void {
    if (this.#context.fenced) return;
    if (request.type === "prepare") this.#acceptor.reportFromDisk(peer, request, values);
    else this.#catchUpServer.answerFromDisk(peer, request, values);
  }

  #truncate(slot: Slot): void {
    const { log, limits } = this.#context;
    log.truncate(slot, { bytes: limits.retainedLogBytes, onDiskAbove: this.#keptAbove });
  }

  #noteHealth(member: MemberId, health: { readonly live: boolean; readonly behind: boolean }): void {
    const { sick, behind } = this.#context;
    if (health.live) sick.delete(member);
    else sick.add(member);
    if (health.behind) behind.add(member);
    else behind.delete(member);
  }

  #linkChanged(peer: MemberId, up: boolean): void {
    const { linksDown } = this.#context;
    if (!up) this.#noteHealth(peer, { live: true, behind: false });
    // Forget the links to former members. They would pile up, because each replacement has a new id.
    for (const old of linksDown) if (!this.peers.some(({ id }) => id === old)) linksDown.delete(old);
    if (up) linksDown.delete(peer);
    else linksDown.add(peer);
    this.#catchUpServer.linkChanged(peer);
    this.#leader?.replication.linkChanged(peer, up);
    if (!up) this.#election.linkClosed(peer);
    if (!up) this.#context.timeouts.forget(peer);
    if (up) this.#learner.catchUp.linkOpened();
    if (up) this.#proposer.phaseOne?.linkOpened(peer);
  }

  get #leader(): Leader | null {
    return this.#proposer.leader;
  }

  /**
   * The next time at which a tick can have an effect, if no other input arrives first. Until then a driver may skip the
   * work that follows a tick. The value can be too early, but is never too late. Valid after `takeEffects`.
   */
  get quietUntilMs(): number {
    const { leader } = this.#election;
    const readsMs =
      this.#proposer.readIndexRounds?.quietUntilMs ??
      (leader === null ? Infinity : this.#forwardedReads.quietUntilMs(leader));
    return Math.min(this.#pacemaker.quietUntilMs, this.#learner.quietUntilMs, readsMs);
  }

  status(): CoreStatus {
    const { log, configuration } = this.#context;
    return {
      role: this.#role(),
      leader: this.#election.leader,
      ballot: this.#acceptor.promised,
      ready: this.#leader?.ready ?? false,
      inContact: this.#leader?.followers.inContactWithQuorum() ?? this.#election.inContactWithLeader,
      chosenThrough: log.chosenThrough,
      knownChosenThrough: this.#learner.catchUp.knownChosenThrough,
      lastSlot: log.last,
      snapshotSlot: log.snapshotSlot,
      leaderBallot: this.#learner.leaderBallot,
      configuration,
      configurationSlot: this.#learner.configurationSlot,
      configurationDone: this.#leader?.reconfiguration.done ?? null,
      unchosenBytes: this.#leader?.backlog.unchosenBytes ?? 0,
      pendingProposals: this.#proposals.size,
      diskWaitMs: this.#diskStall.waitMs,
      chosenWaitMs: this.#chosenStall.waitMs,
    };
  }

  /** The election timeout in force. On a follower it grows with the measured round trip to the leader. */
  get electionTimeoutMs(): number {
    return this.#election.timeoutMs;
  }

  /** The measured round trips and disk sync times, and the timeouts that are derived from them. */
  get timeouts(): Omit<Timeouts, "note" | "forget"> {
    return this.#context.timeouts;
  }

  /** The entries above `slot` that are in memory, in order. */
  entriesAbove(slot: Slot): readonly LogEntry[] {
    return this.#context.log.above(slot);
  }

  /** The progress of each member. Empty while this member does not lead. */
  memberProgress(): readonly MemberProgress[] {
    return this.#leader?.followers.memberProgress() ?? [];
  }

  /** Whether this member is the leader and heard from `member` within the last election timeout. */
  inContactWith(member: MemberId): boolean {
    return this.#leader?.followers.inContactWith(member) ?? false;
  }

  /** The members to stay connected to: everyone in the current configuration and, on a leader, in the proposed one. */
  get peers(): readonly MemberInfo[] {
    const next = this.#leader?.reconfiguration.next ?? null;
    const { configuration } = this.#context;
    const coming = next === null ? [] : allMembers(next).filter((member) => !isMember(configuration, member.id));
    return [...allMembers(configuration), ...coming];
  }

  /** Whether this member is the leader, even if not yet ready to serve. Cheap enough to call on every request. */
  get leads(): boolean {
    return this.#leader !== null;
  }

  /** The first slot that is chosen, but that this leader has not told its followers about; null if there is none. */
  get unannounced(): Slot | null {
    return this.#leader?.replication.unannounced ?? null;
  }

  /**
   * Whether this leader has sent new entries to only enough followers for a quorum. The caller must soon pass the input
   * `release`, which sends them to the rest.
   */
  get holdsBack(): boolean {
    return this.#leader?.replication.holdsBack ?? false;
  }

  /** Whether the caller should hold new commands back, so that more share one slot. `release` ends the wait. */
  get collects(): boolean {
    return this.#leader?.replication.collects ?? false;
  }

  /** The bytes that this leader has proposed and that are not chosen yet. */
  get unchosenBytes(): number {
    return this.#leader?.backlog.unchosenBytes ?? 0;
  }

  /** How many bytes of commands can be proposed now without being refused as busy (rule 26, bounded work). */
  get roomBytes(): number {
    return this.#leader?.backlog.roomBytes ?? 0;
  }

  /**
   * Records that repeat every entry above `slot`, for the repair of a corrupt WAL. Null while some of these entries are
   * only on disk, or have not been handed to the disk yet.
   */
  recordsAbove(slot: Slot): WalRecord[] | null {
    return this.#outbox.hasRecords ? null : this.#context.log.recordsAbove(slot);
  }

  /** A read-only view of the log, for reading chosen entries. */
  get log(): Pick<ReplicaLog, "slice" | "truncatedThrough" | "deletedThrough" | "isOnlyOnDisk"> {
    return this.#context.log;
  }

  /** On a leader, the last chosen slot of the follower that is furthest behind; null if none is catching up. */
  get laggingThrough(): Slot | null {
    return this.#leader?.followers.laggingThrough ?? null;
  }

  /** On a leader: whether writes that grow the state must wait until a voter has caught up. */
  get waitsForCatchUp(): boolean {
    return this.#leader?.replication.waitsForCatchUp ?? false;
  }

  /** The highest slot that any member has reported as chosen. Cheaper than building a `CoreStatus`. */
  get knownChosenThrough(): Slot {
    return this.#learner.catchUp.knownChosenThrough;
  }

  /** The configuration in force. */
  get configuration(): Configuration {
    return this.#context.configuration;
  }

  /** The highest ballot that this member has promised. */
  get ballot(): Ballot {
    return this.#acceptor.promised;
  }

  get leader(): MemberId | null {
    return this.#election.leader;
  }

  /** The member whose campaign this member supported a moment ago, and which may lead soon; null if there is none. */
  get candidate(): MemberId | null {
    return this.#election.candidate;
  }

  /** Whether this leader is transferring its leadership to another voter. */
  get isTransferring(): boolean {
    return this.#leader !== null && this.#leader.transfer !== null;
  }

  /** Whether this member is collecting promises. */
  get isCampaigning(): boolean {
    return this.#proposer.phaseOne !== null;
  }

  #role(): Role {
    if (this.#context.fenced) return "fenced";
    if (this.#leader !== null) return "leader";
    if (this.#proposer.phaseOne !== null || this.#election.preVoting) return "candidate";
    if (isVoter(this.#context.configuration, this.#context.self)) return "follower";
    return isMember(this.#context.configuration, this.#context.self) ? "learner" : "removed";
  }
}
