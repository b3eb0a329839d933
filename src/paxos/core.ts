import { assert, unreachable } from "../base/codec/assert.ts";
import { Acceptor } from "./acceptor.ts";
import { type Ballot, ballotsEqual, compareBallots, ZERO_BALLOT } from "./ballot.ts";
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
import { ForwardedReads } from "./forwarded-reads.ts";
import type { MemberId, Slot } from "./ids.ts";
import {
  DEFAULT_LIMITS,
  DEFAULT_TIMINGS,
  type ChangeRequest,
  type Effects,
  type Input,
  type Limits,
  type LogRead,
  type PaxosEvent,
  type Role,
  type Timings,
} from "./interface.ts";
import { Leader, type MemberProgress } from "./leader.ts";
import { Learner } from "./learner.ts";
import { faultIn } from "./message-check.ts";
import type {
  Accept,
  CatchUp,
  ChosenEntries,
  Heartbeat,
  Message,
  Prepare,
  PreVote,
  PromiseReply,
  Resign,
  TransferLeadership,
  ValueBytes,
} from "./messages.ts";
import { Outbox } from "./outbox.ts";
import { PhaseOne } from "./phase-one.ts";
import { Proposals } from "./proposals.ts";
import { ReadRounds } from "./read-rounds.ts";
import type { AppliedPrefix, LogRecord, RecoveredState, SnapshotHandle } from "./records.ts";
import { type LogEntry, ReplicaLog } from "./replica-log.ts";
import { Timeouts } from "./measured-timeouts.ts";
import { TransferBackOff } from "./transfer-back-off.ts";
import { expectedPrepare, Transfer } from "./leadership-transfer.ts";

/**
 * A leader that is being removed, or whose disk lags, asks a voter to take over. If that fails, it does not ask the
 * same voter again for this long. Membership changes are retried for as long, so each request asks every voter at most
 * once.
 */
const HANDOVER_BACK_OFF_MS = 10_000;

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
  /** Default: the snapshot. */
  readonly applied?: AppliedPrefix;
  readonly timings?: Partial<Timings>;
  readonly limits?: Partial<Limits>;
  /** Whether a leader sends new entries at once only to a quorum. See `Thrift`. Default: false. */
  readonly thrifty?: boolean;
  /**
   * The first nonce of this boot. It is random, so a late response to a message from the previous boot matches nothing.
   */
  readonly nonceSeed: number;
  /** Marks the barriers of this boot. See `Value`. */
  readonly boot?: number;
}

/** The state of a core, as its owner sees it. */
export interface CoreStatus {
  readonly role: Role;
  readonly leader: MemberId | null;
  /** The highest ballot that this member has promised. It is the leader's, if this member follows one. */
  readonly ballot: Ballot;
  /** Whether this member is the leader and its barrier is chosen. */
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
 * Each role has its own class: `Acceptor` votes, `Learner` applies what is chosen, `Election` decides when to campaign,
 * `PhaseOne` asks for promises, `Leader` proposes. This class passes the inputs to them and moves the member from one
 * role to the next.
 */
export class PaxosCore {
  readonly #context: Context;
  readonly #outbox = new Outbox();
  /** Always present: every member accepts, learns and can campaign, whatever its role. */
  readonly #acceptor: Acceptor;
  readonly #learner: Learner;
  readonly #catchUpServer: CatchUpServer;
  readonly #proposals: Proposals;
  readonly #election: Election;
  readonly #diskStall: DiskStall;
  readonly #chosenStall: ChosenStall;
  readonly #forwardedReads: ForwardedReads;
  readonly #linksDown = new Set<MemberId>();
  /** Present only while this member campaigns. `#phaseOne` and `#leader` are never both present. */
  #phaseOne: PhaseOne | null = null;
  /** `#leader` and `#readRounds` are present while this member leads, `#transfer` while it hands leadership over. */
  #leader: Leader | null = null;
  #readRounds: ReadRounds | null = null;
  #transfer: Transfer | null = null;
  /** Voters that this leader has asked to take over, without an order to do so. */
  readonly #handoverBackOff = new TransferBackOff(HANDOVER_BACK_OFF_MS);
  /** The disk failed. This member neither votes nor proposes until its process restarts. */
  #fenced = false;
  #diskFull = false;
  #diverged = false;
  /** See the input `logKept`. */
  #keptAbove: Slot | null = null;
  /** The record of the last promise to another candidate. */
  #promiseRecord = 0;
  /** The ballot in the last `leaderChanged` event. */
  #announcedBallot: Ballot = ZERO_BALLOT;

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
      nowMs: 0,
      random: 0,
      configuration,
      nextNonce: () => ++nonce,
    };
    this.#acceptor = new Acceptor(this.#context, recovered);
    this.#catchUpServer = new CatchUpServer(this.#context, this.#acceptor);
    this.#proposals = new Proposals(this.#outbox);
    this.#learner = new Learner(this.#context, this.#proposals, {
      applied,
      configurationSlot,
      recoveredThrough: recovered.chosenThrough,
    });
    this.#election = new Election(this.#context, recovered.promised.round > 0);
    this.#diskStall = new DiskStall(this.#context);
    this.#chosenStall = new ChosenStall(this.#context, this.#acceptor, this.#learner);
    this.#forwardedReads = new ForwardedReads(this.#context);
    this.#learner.applyChosen();
  }

  status(): CoreStatus {
    const { log, configuration } = this.#context;
    return {
      role: this.#role(),
      leader: this.#election.leader,
      ballot: this.#acceptor.promised,
      ready: this.#leader?.ready ?? false,
      inContact: this.#leader?.inContactWithQuorum() ?? this.#election.inContactWithLeader,
      chosenThrough: log.chosenThrough,
      knownChosenThrough: this.#learner.knownChosenThrough,
      lastSlot: log.last,
      snapshotSlot: log.snapshotSlot,
      leaderBallot: this.#learner.leaderBallot,
      configuration,
      configurationSlot: this.#learner.configurationSlot,
      configurationDone: this.#leader?.configurationDone ?? null,
      unchosenBytes: this.#leader?.unchosenBytes ?? 0,
      pendingProposals: this.#proposals.size,
      diskWaitMs: this.#diskStall.waitMs,
      chosenWaitMs: this.#chosenStall.waitMs,
    };
  }

  /** The election timeout in force. On a follower it follows the link to the leader. */
  get electionTimeoutMs(): number {
    return this.#election.timeoutMs;
  }

  /** The measurements, and the timeouts that follow from them. */
  get timeouts(): Omit<Timeouts, "note" | "forget"> {
    return this.#context.timeouts;
  }

  /** The entries above `slot` that are in memory, in order. */
  entriesAbove(slot: Slot): readonly LogEntry[] {
    return this.#context.log.above(slot);
  }

  /** The progress of each member. Empty while this member does not lead. */
  memberProgress(): readonly MemberProgress[] {
    return this.#leader?.memberProgress() ?? [];
  }

  /** Whether this member is the leader and heard from `member` within the last election timeout. */
  inContactWith(member: MemberId): boolean {
    return this.#leader?.inContactWith(member) ?? false;
  }

  /** The members to stay connected to: everyone in the current configuration and, on a leader, in the proposed one. */
  get peers(): readonly MemberInfo[] {
    const next = this.#leader?.nextConfiguration ?? null;
    const { configuration } = this.#context;
    const coming = next === null ? [] : allMembers(next).filter((member) => !isMember(configuration, member.id));
    return [...allMembers(configuration), ...coming];
  }

  /** Whether this member is the leader, even if not yet ready to serve. Cheap enough to call on every request. */
  get leads(): boolean {
    return this.#leader !== null;
  }

  /** The first chosen slot that this leader has not announced yet; null if there is none. */
  get unannounced(): Slot | null {
    return this.#leader?.unannounced ?? null;
  }

  /** Whether this leader is waiting for the input `release`. */
  get holdsBack(): boolean {
    return this.#leader?.holdsBack ?? false;
  }

  /** Whether the caller should collect new commands for a later proposal. `release` always ends the wait. */
  get collects(): boolean {
    return this.#leader?.collects ?? false;
  }

  /** The bytes that this leader has proposed and that are not chosen yet. */
  get unchosenBytes(): number {
    return this.#leader?.unchosenBytes ?? 0;
  }

  /** How many bytes of commands can be proposed now without being refused as busy (rule 26, bounded work). */
  get roomBytes(): number {
    return this.#leader?.roomBytes ?? 0;
  }

  /**
   * Records that repeat every entry above `slot`, for the repair of a damaged log. Null while some of these entries are
   * only on disk, or have not been handed to the disk yet.
   */
  recordsAbove(slot: Slot): LogRecord[] | null {
    return this.#outbox.hasRecords ? null : this.#context.log.recordsAbove(slot);
  }

  /** For readers of chosen entries. */
  get log(): Pick<ReplicaLog, "slice" | "truncatedThrough" | "isOnlyOnDisk"> {
    return this.#context.log;
  }

  /** On a leader: members that catch up will ask for the entries above this slot. Null if no member does. */
  get laggingThrough(): Slot | null {
    return this.#leader?.laggingThrough ?? null;
  }

  /** On a leader: whether writes that grow the state must wait until a voter has caught up. */
  get waitsForCatchUp(): boolean {
    return this.#leader?.waitsForCatchUp ?? false;
  }

  /** As in `CoreStatus`. Cheap enough to call in every turn. */
  get knownChosenThrough(): Slot {
    return this.#learner.knownChosenThrough;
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

  /** Whether this leader is handing over. */
  get isTransferring(): boolean {
    return this.#transfer !== null;
  }

  /** Whether this member is collecting promises. */
  get isCampaigning(): boolean {
    return this.#phaseOne !== null;
  }

  #role(): Role {
    if (this.#fenced) return "fenced";
    if (this.#leader !== null) return "leader";
    if (this.#phaseOne !== null || this.#election.preVoting) return "candidate";
    if (isVoter(this.#context.configuration, this.#context.self)) return "follower";
    return isMember(this.#context.configuration, this.#context.self) ? "learner" : "removed";
  }

  /** The rule that a peer's message breaks; null if it may be passed to `step`. */
  faultIn(from: MemberId, message: Message): string | null {
    const { self, log } = this.#context;
    return faultIn(from, message, {
      self,
      round: this.#acceptor.promised.round,
      leader: this.#leader,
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
        return this.#leader?.release();
      case "durable":
        return this.#durable(input.record);
      case "syncFailed":
        return this.#fence();
      case "diskFull":
        this.#diskFull = true;
        return;
      case "diskFree":
        this.#diskFull = false;
        return;
      case "diverged":
        return this.#noteDiverged(input.diverged);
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
        return this.#learner.noteUnapplied(input.bytes);
      case "snapshotInstalled":
        return this.#installSnapshot(input.handle);
      case "latency":
        return this.#context.timeouts.note(input.member, input.latency);
      case "linkUp":
        return this.#linkChanged(input.peer, true);
      case "linkDown":
        return this.#linkChanged(input.peer, false);
      case "transferLeadership":
        this.#startTransfer(input.target, input.stopping);
        if (input.stopping === true && this.#transfer !== null) this.#election.abstain(this.#transfer.deadlineMs);
        return;
      case "changeConfiguration":
        return this.#change(input.request);
      case "campaign":
        if (this.#leader === null) this.#startPreVote();
        return;
      default:
        return unreachable(input);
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
    this.#phaseOne?.ask();
    this.#maybeWin();
    this.#acceptor.flushAck();
    this.#leader?.noticeChosen();
    if (this.#leader?.excluded === true) this.#handOverAfterRemoval(this.#leader);
    if (this.#leader?.overtaken === true) this.#campaignAgain();
    const transfer = this.#transfer?.pump();
    if (transfer === "failed") this.#transfer = null;
    this.#readRounds?.pump();
    this.#leader?.pump();
    // The last accepts leave first, because a voter rejects them after its new promise.
    if (transfer === "resign" && this.#transfer !== null)
      this.#receivePrepare(this.#transfer.target, this.#transfer.resign());
    if (this.#leader === null) this.#forwardedReads.pump(this.#election.leader);
    this.#learner.pumpCatchUp();
    if (!this.#fenced) this.#learner.recordChosen();
    this.#diskStall.noteRecords();
    this.#chosenStall.update();
    this.#assertInvariants();
    return this.#outbox.take();
  }

  #assertInvariants(): void {
    const { log, self } = this.#context;
    const leads = this.#leader !== null;
    assert(!leads || this.#phaseOne === null, "a leader does not campaign");
    assert(leads === (this.#election.leader === self), "a member follows itself exactly while it leads");
    assert(leads === (this.#readRounds !== null), "a member has rounds of reads exactly while it leads");
    assert(leads || this.#transfer === null, "only a leader hands over");
    assert(!this.#fenced || (!leads && this.#phaseOne === null), "a fenced member neither leads nor campaigns");
    assert(log.truncatedThrough <= log.chosenThrough, "only chosen entries leave memory");
    assert(log.snapshotSlot <= log.chosenThrough, "a snapshot covers only chosen slots");
    assert(log.chosenThrough <= log.last, "the log reaches its last chosen slot");
    assert(this.#acceptor.acceptedThrough <= log.last, "the log reaches its last accepted slot");
    assert(this.#learner.appliedThrough <= log.chosenThrough, "only chosen entries are delivered");
    assert(this.#learner.durableThrough <= this.#learner.appliedThrough, "only delivered slots are marked on disk");
  }

  /**
   * The next time at which a tick can have an effect, if no other input arrives first. Until then a driver may skip the
   * work that follows a tick. The value can be too early, but is never too late. Valid after `takeEffects`.
   */
  get quietUntilMs(): number {
    const { leader } = this.#election;
    const readsMs =
      this.#readRounds?.quietUntilMs ?? (leader === null ? Infinity : this.#forwardedReads.quietUntilMs(leader));
    return Math.min(this.#roleQuietUntilMs(), this.#learner.quietUntilMs, readsMs, this.#probeAtMs);
  }

  /**
   * A follower's full disk keeps its reserve for promises and deletes. A member without a leader may be on a restored
   * volume. Probes would raise the number of records by which its peers notice that (rule 13, lost disk, new member).
   */
  get #probeAtMs(): number {
    const probes = this.#leader !== null || (this.#election.inContactWithLeader && !this.#diskFull && !this.#fenced);
    return probes ? this.#diskStall.probeAtMs : Infinity;
  }

  #roleQuietUntilMs(): number {
    if (this.#fenced) return Infinity;
    if (this.#leader !== null)
      return Math.min(this.#leader.quietUntilMs, this.#diskStall.quietUntilMs, this.#transfer?.deadlineMs ?? Infinity);
    if (this.#phaseOne !== null) return this.#campaignDeadlineMs(this.#phaseOne);
    return this.#election.quietUntilMs;
  }

  #tick(nowMs: number, random: number): void {
    assert(nowMs >= this.#context.nowMs, "the core's clock never goes back");
    assert(random >= 0 && random < 1, "a tick's random number is in [0, 1)");
    this.#context.nowMs = nowMs;
    this.#context.random = random;
    if (this.#fenced) return;
    if (nowMs >= this.#probeAtMs) this.#outbox.record({ type: "probe" });
    if (this.#leader !== null) return this.#tickLeader(this.#leader);
    if (this.#phaseOne !== null) return this.#tickCandidate(this.#phaseOne);
    if (this.#diskStall.isSyncing(this.#promiseRecord)) this.#election.extendSupport();
    const { start, leaderLost } = this.#election.tick({ chosenStalled: this.#chosenStall.isStalled() });
    if (leaderLost) this.#announceLeader(null);
    if (start) this.#startPreVote();
  }

  #tickLeader(leader: Leader): void {
    if (!leader.inContactWithQuorum()) return this.#stepDown("quorumLost", "later");
    if (this.#diskStall.isStalled()) return this.#stepDown("diskStalled", "later");
    if (leader.diskLags) this.#handOver(leader);
    leader.tick();
  }

  #tickCandidate(phaseOne: PhaseOne): void {
    if (this.#context.nowMs < this.#campaignDeadlineMs(phaseOne)) return;
    this.#election.noteTimedOutCampaign();
    this.#loseElection(phaseOne.ballot, "timeout");
  }

  /** No prepare leaves before the ballot is durable. Until then a candidate waits only for its own disk. */
  #campaignDeadlineMs({ progressAtMs, hasOwnPromise }: PhaseOne): number {
    return progressAtMs + (hasOwnPromise ? this.#election.campaignMs : this.#context.timeouts.diskStallMs);
  }

  #startPreVote(): void {
    const { configuration, self } = this.#context;
    // With a stalled disk the new ballot would not become durable. The prepare would go out much later, and only
    // disrupt the cluster.
    if (this.#fenced || this.#diskStall.isStalled()) return this.#election.lost("soon");
    if (!isVoter(configuration, self)) {
      this.#learner.contactVoters(this.#acceptor.promised);
      return this.#election.lost("later");
    }
    if (this.#diverged) return this.#election.lost("later");
    if (this.#election.startPreVote()) this.#campaign();
  }

  #campaign(): void {
    assert(this.#leader === null && !this.#fenced, "neither a leader nor a fenced member opens a ballot");
    const { ballot, record } = this.#acceptor.openBallot(this.#election.highestSeenRound);
    this.#outbox.emit({ type: "campaignStarted", ballot });
    this.#election.noteCampaign(this.#context.self);
    const fromSlot = (this.#context.log.chosenThrough + 1) as Slot;
    const options = { ballot, ownRecord: record, fromSlot, configuration: () => this.#context.configuration };
    this.#phaseOne = new PhaseOne(this.#context, this.#learner, options);
    this.#phaseOne.ask();
  }

  #loseElection(ballot: Ballot, reason: "higherBallot" | "timeout" | "removed"): void {
    this.#phaseOne = null;
    this.#outbox.emit({ type: "electionLost", ballot, reason });
    if (reason === "higherBallot") this.#election.outbid();
    else this.#election.lost("soon");
  }

  #maybeWin(): void {
    const phaseOne = this.#phaseOne;
    if (phaseOne === null) return;
    // The promises may have reported a chosen configuration with different voters.
    this.#learner.applyChosen();
    if (!isVoter(this.#context.configuration, this.#context.self))
      return this.#loseElection(phaseOne.ballot, "removed");
    if (!phaseOne.hasQuorum()) return;
    assert(ballotsEqual(phaseOne.ballot, this.#acceptor.promised), "a candidate's ballot is its highest promise");
    this.#phaseOne = null;
    const adopted = phaseOne.adopt();
    const { reason } = this.#election;
    this.#outbox.emit({ type: "electionWon", ballot: phaseOne.ballot, fromSlot: adopted.firstSlot, reason });
    this.#election.won();
    this.#forwardedReads.abandon();
    const parts = {
      acceptor: this.#acceptor,
      learner: this.#learner,
      proposals: this.#proposals,
      linksDown: this.#linksDown,
    };
    this.#leader = new Leader(this.#context, parts, phaseOne.ballot, adopted);
    this.#readRounds = new ReadRounds(this.#context, this.#leader);
    this.#announceLeader(this.#context.self);
  }

  #stepDown(reason: Extract<PaxosEvent, { type: "steppedDown" }>["reason"], retry: "soon" | "later"): void {
    const leader = this.#leader;
    assert(leader !== null, "only a leader steps down");
    this.#leader = null;
    this.#readRounds?.abandon();
    this.#readRounds = null;
    this.#outbox.emit({
      type: "steppedDown",
      ballot: leader.ballot,
      reason: this.#transfer === null ? reason : "transferred",
    });
    this.#transfer = null;
    leader.abandon();
    this.#election.lost(retry);
    this.#announceLeader(null);
  }

  #announceLeader(leader: MemberId | null): void {
    const ballot = this.#acceptor.promised;
    this.#announcedBallot = ballot;
    this.#outbox.emit({ type: "leaderChanged", leader, ballot });
  }

  /** Ends this member's leadership or campaign if `ballot` is higher than its own. */
  #yieldTo(ballot: Ballot): void {
    this.#election.noteRound(ballot.round);
    if (this.#leader !== null && compareBallots(ballot, this.#leader.ballot) > 0)
      this.#stepDown("higherBallot", "later");
    if (this.#phaseOne !== null && compareBallots(ballot, this.#phaseOne.ballot) > 0) {
      this.#loseElection(this.#phaseOne.ballot, "higherBallot");
    }
  }

  #receive(from: MemberId, message: Message): void {
    if (this.#fenced) return;
    switch (message.type) {
      case "preVote":
        return this.#receivePreVote(from, message);
      case "preVoteReply":
        this.#learner.noteChosen(from, message.chosenThrough);
        if (this.#leader !== null || this.#phaseOne !== null || !this.#election.handlePreVoteReply(from, message))
          return;
        // This member may have learned of its removal while its pre-vote was under way.
        if (isVoter(this.#context.configuration, this.#context.self)) this.#campaign();
        return;
      case "prepare":
        return this.#receivePrepare(from, message);
      case "promise":
        return this.#receivePromise(from, message);
      case "promiseNeedsSnapshot":
        this.#leader?.handlePromiseNeedsSnapshot(from, message);
        return this.#phaseOne?.handlePromiseNeedsSnapshot(from, message.ballot, message.snapshotSlot);
      case "reject":
        return this.#receiveReject(message.ballot, message.promised);
      case "accept":
        return this.#receiveAccept(from, message);
      case "accepted":
        return this.#leader?.handleAccepted(from, message);
      case "acceptGap":
        return this.#leader?.handleAcceptGap(from, message);
      case "heartbeat":
        return this.#receiveHeartbeat(from, message);
      case "heartbeatReply":
        this.#leader?.handleHeartbeatReply(from, message);
        return this.#learner.noteChosen(from, message.chosenThrough);
      case "catchUp":
        return this.#receiveCatchUp(from, message);
      case "chosenEntries":
        return this.#receiveChosen(from, message);
      case "needsSnapshot":
        this.#leader?.skip(from, message.snapshotSlot);
        return this.#learner.requestSnapshot(from, message.snapshotSlot);
      case "readIndexRequest":
        return this.#readRounds?.add({ follower: from, nonce: message.nonce });
      case "readIndexReply":
        return this.#forwardedReads.handleReply(message);
      case "transferLeadership":
        return this.#receiveTransfer(from, message);
      case "resign":
        return this.#receiveResign(from, message);
      default:
        return unreachable(message);
    }
  }

  /**
   * With a stalled disk this member does not answer, because it could not send a promise either (rule 9, stalled disk).
   */
  #receivePreVote(from: MemberId, { nonce }: PreVote): void {
    if (this.#diskStall.isStalled()) return;
    const chosenStalled = this.#chosenStall.isStalled();
    const isFree = this.#phaseOne === null && (this.#leader === null || chosenStalled);
    const granted = isFree && this.#election.grantsPreVote(from, { chosenStalled });
    this.#outbox.send(from, {
      type: "preVoteReply",
      nonce,
      granted,
      promised: this.#acceptor.promised,
      chosenThrough: this.#context.log.chosenThrough,
    });
  }

  #receivePrepare(from: MemberId, message: Prepare): void {
    const raises = compareBallots(message.ballot, this.#acceptor.promised) > 0;
    this.#yieldTo(message.ballot);
    this.#acceptor.answerPrepare(from, message);
    if (raises) this.#promiseRecord = this.#outbox.lastRecord;
    // The leader's own prepares belong to a change of the members.
    const leads = this.#election.leader === from && ballotsEqual(message.ballot, this.#announcedBallot);
    if (leads || !ballotsEqual(message.ballot, this.#acceptor.promised)) return;
    if (raises) this.#election.noteCampaign(from);
    else this.#election.renewSupport(from);
  }

  /**
   * The sender has promised a higher ballot, so this member must campaign again above it. That holds for a leader too:
   * otherwise the sender would reject all its messages forever (rule 7, pre-vote). Its followers grant the pre-vote. If
   * another member has since become leader, that member's followers refuse.
   */
  #receiveReject(ballot: Ballot, promised: Ballot): void {
    this.#election.noteRound(promised.round);
    if (this.#phaseOne !== null && ballotsEqual(ballot, this.#phaseOne.ballot))
      this.#loseElection(ballot, "higherBallot");
    if (this.#leader === null || !ballotsEqual(ballot, this.#leader.ballot)) return;
    // The successor's prepare leaves only once its ballot is durable. Until then this leader's heartbeats keep the
    // others from campaigning (rule 12, leadership transfer).
    if (promised.memberId === this.#transfer?.target) return;
    this.#stepDown("higherBallot", "soon");
    this.#startPreVote();
  }

  #receiveAccept(from: MemberId, message: Accept): void {
    if (!this.#followsBallot(from, message.ballot)) return this.#acceptor.reject(from, message.ballot);
    const { configuration, self } = this.#context;
    // A removed member accepts nothing above the entry that removed it. It sends that entry instead, because the
    // proposer may not know it yet (rule 18, leaver still helps).
    const left = !isMember(configuration, self) && message.firstSlot > this.#learner.configurationSlot;
    if (left) return this.#catchUpServer.answer(from, { type: "catchUp", fromSlot: message.firstSlot, gap: false });
    this.#acceptor.answerAccept(from, message);
    this.#noteLeader(from, message.ballot, message.chosenThrough);
  }

  #receiveCatchUp(from: MemberId, message: CatchUp): void {
    this.#catchUpServer.answer(from, { ...message, ...this.#leader?.narrow(from, message) });
  }

  #receiveHeartbeat(from: MemberId, message: Heartbeat): void {
    if (!this.#followsBallot(from, message.ballot)) return this.#acceptor.reject(from, message.ballot);
    this.#acceptor.promise(message.ballot);
    this.#noteLeader(from, message.ballot, message.chosenThrough);
    const { chosenThrough } = this.#context.log;
    const { durableThrough } = this.#learner;
    this.#outbox.send(from, {
      type: "heartbeatReply",
      ballot: message.ballot,
      nonce: message.nonce,
      chosenThrough,
      durableThrough,
    });
  }

  /** Yields to a leader's ballot. Returns false if a higher ballot is promised. */
  #followsBallot(from: MemberId, ballot: Ballot): boolean {
    assert(from === ballot.memberId, "a ballot is used only by its owner");
    assert(from !== this.#context.self, "a leader sends no message to itself");
    if (compareBallots(ballot, this.#acceptor.promised) < 0) return false;
    this.#yieldTo(ballot);
    return true;
  }

  #noteLeader(from: MemberId, ballot: Ballot, chosenThrough: Slot): void {
    const changed = this.#election.leader !== from;
    const range = this.#acceptor.acceptedAt(ballot, chosenThrough);
    if (range !== null) this.#context.log.markChosen(range.from, range.through);
    this.#learner.noteChosen(from, chosenThrough);
    this.#election.noteLeader(from, { chosenStalled: this.#chosenStall.isStalled() });
    if (changed) this.#forwardedReads.abandon();
    // The same leader may have campaigned again, at a higher ballot.
    if (changed || !ballotsEqual(ballot, this.#announcedBallot)) this.#announceLeader(from);
  }

  /**
   * Handles a promise, either for this member's campaign or, on a leader, for the configuration that it is about to
   * use. In the second case, the reported entries can show that a higher ballot has overtaken the leader.
   */
  #receivePromise(from: MemberId, message: PromiseReply): void {
    this.#phaseOne?.handlePromise(from, message);
    this.#maybeWin();
    const leader = this.#leader;
    if (leader === null || !ballotsEqual(message.ballot, leader.ballot)) return;
    if (message.entries.some(({ slot, chosen, value }) => chosen && leader.conflictsWith(slot, value)))
      return this.#stepDown("higherBallot", "later");
    leader.handlePromise(from, message);
  }

  /**
   * If the chosen value differs from the one that the leader proposed, a higher ballot has overtaken the leader. It
   * must step down before it learns the value: its next "chosen ≤ c" would be false at its own ballot (rule 3a, when
   * chosen).
   */
  #receiveChosen(from: MemberId, message: ChosenEntries): void {
    const { fromSlot, values } = message;
    const refuted = values.some((value, index) => this.#leader?.conflictsWith(fromSlot + index, value) === true);
    if (refuted) this.#stepDown("higherBallot", "later");
    if (values.length > 0) this.#adoptPromise(message.promised);
    this.#learner.handleChosenEntries(from, message);
    // A voter does not acknowledge slots that it has evicted. Its votes for later slots count from now on.
    this.#leader?.countVotes();
  }

  /**
   * Raises this member's promise to match the promise of the member that reported chosen slots.
   *
   * A member that knows a slot to be chosen has promised at least a ballot that chose it, and every member that learns
   * of it must do the same. So a candidate that relies on a new configuration campaigns above the ballot that chose it,
   * and the new voters then refuse late accepts from leaders that never heard of the change (rule 16, configuration in
   * the log). The trace is in docs/explanation/configuration-proof.md.
   */
  #adoptPromise(ballot: Ballot): void {
    if (compareBallots(ballot, this.#acceptor.promised) <= 0) return;
    this.#yieldTo(ballot);
    this.#acceptor.promise(ballot);
  }

  /**
   * A leader cannot compare a snapshot with the values that it proposed in those slots. Its next "chosen ≤ c" could be
   * false at its ballot (rule 3a, when chosen). So it steps down and campaigns again, for the slots above the
   * snapshot.
   */
  #installSnapshot(handle: SnapshotHandle): void {
    const led = this.#leader !== null && handle.slot > this.#context.log.chosenThrough;
    if (led) this.#stepDown("higherBallot", "soon");
    if (handle.slot > this.#context.log.chosenThrough) this.#adoptPromise(handle.promised);
    if (this.#learner.install(handle)) this.#phaseOne?.snapshotInstalled();
    if (led) this.#startPreVote();
  }

  /**
   * The chosen configuration is newer than the one that this leader is about to use. The leader needs promises from the
   * voters of the newer configuration.
   */
  #campaignAgain(): void {
    this.#stepDown("higherBallot", "soon");
    this.#startPreVote();
  }

  /**
   * The leader asks this member to take over (rule 12, leadership transfer). The member does not wait for a timeout,
   * but it asks for pre-votes first: a campaign that cannot win would only end the current leadership.
   */
  #receiveTransfer(from: MemberId, { ballot }: TransferLeadership): void {
    if (this.#isLedBy(from, ballot) && this.#mayTakeOver && this.#election.startPreVote(ballot)) this.#campaign();
  }

  /** The leader has stepped down, so a campaign disturbs nobody (rule 12, leadership transfer). */
  #receiveResign(from: MemberId, message: Resign): void {
    if (!this.#isLedBy(from, message.ballot)) return;
    this.#noteLeader(from, message.ballot, message.chosenThrough);
    this.#election.noteResignation();
    const { successor } = message;
    // If the successor is gone too, this member acts as if the leader had crashed.
    if (this.#linksDown.has(successor)) this.#election.linkClosed(from);
    else if (successor !== this.#context.self) this.#receivePrepare(successor, expectedPrepare(message));
    else if (this.#mayTakeOver) this.#campaign();
  }

  /** A campaign or a promise ends this, so a repeated message is ignored. */
  #isLedBy(member: MemberId, ballot: Ballot): boolean {
    return member === this.#election.leader && ballotsEqual(ballot, this.#acceptor.promised);
  }

  get #mayTakeOver(): boolean {
    const { configuration, self } = this.#context;
    return this.#phaseOne === null && !this.#diverged && !this.#diskStall.isStalled() && isVoter(configuration, self);
  }

  #propose(proposalId: number, commands: readonly Uint8Array[], grows: boolean): void {
    assert(commands.length > 0, "a proposal has at least one command");
    if (this.#leader === null) return this.#outbox.failProposal(proposalId, "notLeader");
    if (this.#diskFull && grows) return this.#outbox.failProposal(proposalId, "diskFull");
    this.#leader.propose(proposalId, commands);
  }

  #read(readId: number): void {
    if (this.#readRounds !== null) this.#readRounds.add({ readId });
    else if (this.#fenced) this.#outbox.answerRead({ readId, ok: false });
    else this.#forwardedReads.add(readId);
  }

  #durable(record: number): void {
    assert(record <= this.#outbox.lastRecord, "only a record that was made becomes durable");
    this.#diskStall.markDurable(record);
    if (this.#fenced) return;
    this.#learner.ownDurable(record);
    this.#leader?.ownDurable(record);
    this.#phaseOne?.ownDurable(record);
    this.#maybeWin();
    this.#evict();
  }

  #evict(): void {
    const { log, limits } = this.#context;
    log.evict(this.#learner.durableThrough, limits.maxChosenBytes);
  }

  #answerFromDisk({ peer, request }: LogRead, values: readonly ValueBytes[]): void {
    if (this.#fenced) return;
    if (request.type === "prepare") this.#acceptor.reportFromDisk(peer, request, values);
    else this.#catchUpServer.answerFromDisk(peer, request, values);
  }

  #noteHealth(member: MemberId, health: { readonly works: boolean; readonly behind: boolean }): void {
    const { sick, behind } = this.#context;
    if (health.works) sick.delete(member);
    else sick.add(member);
    if (health.behind) behind.add(member);
    else behind.delete(member);
  }

  #linkChanged(peer: MemberId, up: boolean): void {
    if (!up) this.#noteHealth(peer, { works: true, behind: false });
    // Each replaced member has a new id, so former peers would pile up.
    for (const old of this.#linksDown) if (!this.peers.some(({ id }) => id === old)) this.#linksDown.delete(old);
    if (up) this.#linksDown.delete(peer);
    else this.#linksDown.add(peer);
    this.#catchUpServer.linkChanged(peer);
    this.#leader?.linkChanged(peer, up);
    if (!up) this.#election.linkClosed(peer);
    if (!up) this.#context.timeouts.forget(peer);
    if (up) this.#learner.linkOpened();
    if (up) this.#phaseOne?.linkOpened(peer);
  }

  #startTransfer(target: MemberId | null, stopping = false): void {
    if (this.#leader === null || this.#transfer !== null) return;
    const to = target ?? this.#leader.mostCaughtUp();
    if (to === null || to === this.#context.self || !isVoter(this.#context.configuration, to)) return;
    this.#transfer = new Transfer(this.#context, this.#leader, to, stopping);
  }

  /**
   * Changes the membership (rule 16, configuration in the log).
   *
   * A leader hands leadership over before it is removed, and the next leader makes the change. It asks each voter once,
   * then backs off. If no voter took over, the change is refused, because the others might be unable to elect a leader.
   * With `force` the leader removes itself.
   */
  #change(request: ChangeRequest): void {
    const { change, changeId, force } = request;
    const leader = this.#leader;
    if (leader === null) return this.#outbox.answerChange({ changeId, ok: false, failure: "notLeader" });
    const leaves = change.type === "remove" ? change.memberId : change.type === "promote" ? change.replaces : null;
    const alone = this.#context.configuration.voters.length === 1;
    if (leaves !== this.#context.self || alone || !leader.allowsChange(request)) return leader.change(request);
    if (this.#handOver(leader)) return this.#outbox.answerChange({ changeId, ok: false, failure: "notLeader" });
    if (force) return leader.change(request);
    this.#outbox.answerChange({ changeId, ok: false, failure: "noSuccessor" });
  }

  /** Starts a transfer, unless one is under way. Returns false if each suitable voter was asked a short while ago. */
  #handOver(leader: Leader): boolean {
    if (this.#transfer !== null) return true;
    const successor = leader.mostCaughtUp((voter) => this.#handoverBackOff.canAsk(voter, this.#context.nowMs));
    if (successor === null) return false;
    this.#handoverBackOff.recordAttempt(successor, this.#context.nowMs);
    this.#startTransfer(successor);
    return true;
  }

  /**
   * The entry that removes this leader is chosen. The leader announces it, asks a voter to take over at once, and steps
   * down.
   */
  #handOverAfterRemoval(leader: Leader): void {
    leader.heartbeat();
    const to = leader.mostCaughtUp();
    if (to !== null)
      this.#outbox.send(to, { type: "transferLeadership", ballot: leader.ballot, nonce: this.#context.nextNonce() });
    this.#stepDown("removed", "later");
  }

  #truncate(slot: Slot): void {
    const { log, limits } = this.#context;
    log.truncate(slot, { bytes: limits.retainedLogBytes, onDiskAbove: this.#keptAbove });
  }

  #noteDiverged(diverged: boolean): void {
    this.#diverged = diverged;
    if (!diverged) return;
    this.#phaseOne = null;
    if (this.#leader !== null) this.#stepDown("diverged", "later");
    else this.#election.lost("later");
  }

  #fence(): void {
    if (this.#leader !== null) this.#stepDown("syncFailed", "later");
    this.#phaseOne = null;
    this.#fenced = true;
    this.#forwardedReads.abandon();
  }
}
