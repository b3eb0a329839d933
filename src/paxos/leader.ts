import { assert } from "../base/codec/assert.ts";
import { bound } from "../base/codec/bound.ts";
import type { Acceptor } from "./acceptor.ts";
import { ballotsEqual, type Ballot } from "./ballot.ts";
import { allMembers, type Configuration, isMember, isQuorum, isVoter, quorumSize } from "./configuration.ts";
import type { Context } from "./context.ts";
import { DiskLag } from "./disk-lag.ts";
import type { MemberId, Slot } from "./ids.ts";
import type { ChangeRequest } from "./interface.ts";
import type { Learner } from "./learner.ts";
import type {
  Accept,
  Accepted,
  AcceptGap,
  CatchUp,
  HeartbeatReply,
  PromiseNeedsSnapshot,
  PromiseReply,
  ValueBytes,
} from "./messages.ts";
import { Progress } from "./follower-progress.ts";
import type { Proposals } from "./proposals.ts";
import { type LeaderView, Reconfiguration } from "./reconfiguration.ts";
import { bytesEqual } from "./replica-log.ts";
import { Thrift } from "./thrift.ts";
import { decodeControlValue, encodeValue } from "./value.ts";

interface OwnAccept {
  readonly slot: Slot;
  readonly record: number;
}

interface QueuedProposal {
  readonly proposalId: number;
  readonly commands: readonly Uint8Array[];
  readonly bytes: number;
}

const MAX_PROBE_DOUBLINGS = bound("probeDoublings", 4);
/** Members report their progress only in replies to heartbeats. Without one for too long, they would seem to lag. */
const MAX_SLOTS_PER_HEARTBEAT = bound("slotsPerHeartbeat", 100);

/** The progress of one member, as its leader knows it. */
export interface MemberProgress {
  readonly memberId: MemberId;
  /** The member holds every slot up to this one and knows it to be chosen. 0: it has not reported in this ballot. */
  readonly chosenThrough: Slot;
  /** Milliseconds since the last message from the member; null if there was none in this ballot. */
  readonly heardAgoMs: number | null;
  /** In contact and nearly up to date. A learner in this state can be promoted. */
  readonly caughtUp: boolean;
}

/**
 * Phase 2 of one ballot. The leader proposes consecutive slots without waiting for earlier ones, counts
 * acknowledgements of exactly this ballot, and announces what is chosen. It serves clients only after its barrier and
 * everything below it are chosen (rule 3, adopt per slot).
 */
export class Leader {
  readonly ballot: Ballot;
  readonly #context: Context;
  readonly #acceptor: Acceptor;
  readonly #learner: Learner;
  readonly #proposals: Proposals;
  readonly #reconfiguration: Reconfiguration;
  readonly #linksDown: ReadonlySet<MemberId>;
  readonly #peers = new Map<MemberId, Progress>();
  readonly #thrift: Thrift;
  readonly #diskLag: DiskLag;
  /** The first slot of this ballot. `#base <= #nextSlot`. */
  readonly #base: Slot;
  /** The slot of the barrier. Null until it is proposed: adopted configurations come first. */
  #barrierSlot: Slot | null = null;
  /**
   * The first slot after everything adopted from earlier ballots. Once it is chosen, this leader knows every write that
   * earlier leaders may have acknowledged, and may answer reads.
   */
  #readsWaitFor: Slot | null = null;
  #ready = false;
  /** The next slot to propose in. */
  #nextSlot: Slot;
  /** This leader's own disk holds every slot from `#base` to this one. `#ownThrough < #nextSlot`. */
  #ownThrough: Slot;
  /** Slots that are not yet durable on this leader's disk, in order. */
  readonly #ownAccepts: OwnAccept[] = [];
  /** Bytes proposed and not yet chosen: the sum of `#unchosenSizes`. */
  #unchosenBytes = 0;
  readonly #unchosenSizes: { slot: Slot; bytes: number }[] = [];
  /** Since when the oldest of these slots has been the next one to be chosen. */
  #waitingSinceMs = 0;
  /** Whether that slot had waited too long at the last heartbeat. */
  #stalled = false;
  /** Proposals waiting for a transfer or a configuration change to finish. `#queuedBytes` is their size. */
  readonly #queued: QueuedProposal[] = [];
  #queuedBytes = 0;
  #paused = false;
  #heartbeatAtMs: number;
  /** The value of `chosenThrough` in the last heartbeat. */
  #announcedThrough: Slot = 0 as Slot;
  /** The value of `chosenThrough` in the last heartbeat or accept. */
  #toldThrough: Slot = 0 as Slot;
  #nonce = 0;

  constructor(
    context: Context,
    parts: { acceptor: Acceptor; learner: Learner; proposals: Proposals; linksDown: ReadonlySet<MemberId> },
    ballot: Ballot,
    adopted: { firstSlot: Slot; values: ValueBytes[] },
  ) {
    assert(ballotsEqual(ballot, parts.acceptor.promised), "a leader's ballot is its highest promise");
    this.#context = context;
    this.#acceptor = parts.acceptor;
    this.#learner = parts.learner;
    this.#proposals = parts.proposals;
    this.ballot = ballot;
    this.#base = adopted.firstSlot;
    this.#nextSlot = adopted.firstSlot;
    this.#ownThrough = (adopted.firstSlot - 1) as Slot;
    this.#heartbeatAtMs = context.nowMs;
    this.#linksDown = parts.linksDown;
    this.#reconfiguration = new Reconfiguration(context, parts.learner, ballot);
    this.#thrift = new Thrift(context);
    this.#diskLag = new DiskLag(context);
    this.#trackMembers();
    this.#proposeAdopted(adopted.values);
    this.heartbeat();
  }

  /**
   * Proposes the values that phase 1 found, up to the first configuration among them. The slots above that belong to
   * the voters of that configuration, who must promise first (rule 16, configuration in the log).
   */
  #proposeAdopted(values: readonly ValueBytes[]): void {
    for (const value of values) {
      const slot = this.#proposeValue(value);
      const control = decodeControlValue(value);
      if (control?.kind === "configuration") return this.#enterLater(slot, control.configuration);
    }
    // A leader proposes only one barrier per ballot. A configuration that is adopted later needs a new entry too, which
    // is then a no-op.
    this.#readsWaitFor = this.#proposeValue(
      encodeValue(
        this.#barrierSlot === null
          ? { kind: "barrier", ballot: this.ballot, boot: this.#context.boot }
          : { kind: "noop" },
      ),
    );
    this.#barrierSlot ??= this.#readsWaitFor;
    this.#drainQueue();
  }

  #enterLater(slot: Slot, configuration: Configuration): void {
    this.#reconfiguration.begin(slot, configuration);
    this.#trackMembers();
  }

  /**
   * Tracks the members of the current and the proposed configuration. Members that leave are tracked until the change
   * is complete.
   */
  #trackMembers(): void {
    const { configuration, self, log, nowMs } = this.#context;
    const { next, done } = this.#reconfiguration;
    for (const { id } of [...allMembers(configuration), ...(next === null ? [] : allMembers(next))]) {
      if (id === self || this.#peers.has(id)) continue;
      const progress = new Progress(id, Math.max(log.chosenThrough + 1, this.#base) as Slot, nowMs);
      progress.linkUp = !this.#linksDown.has(id);
      this.#peers.set(id, progress);
    }
    if (done) for (const peer of this.#peers.keys()) if (!isMember(configuration, peer)) this.#peers.delete(peer);
    this.#thrift.track([...this.#peers.values()]);
  }

  get #view(): LeaderView {
    return { ready: this.#ready, paused: this.#paused, progressOf: (member) => this.#peers.get(member) };
  }

  /** Whether this request would make the leader propose a new configuration now. */
  allowsChange(request: ChangeRequest): boolean {
    return this.#reconfiguration.allows(request, this.#view);
  }

  /** Proposes the changed configuration, or answers the request (rule 16, configuration in the log). */
  change(request: ChangeRequest): void {
    const configuration = this.#reconfiguration.evaluate(request, this.#view);
    if (configuration === null) return;
    const slot = this.#proposeValue(encodeValue({ kind: "configuration", origin: this.ballot, configuration }));
    this.#enterLater(slot, configuration);
  }

  /** The progress of every member of the configuration in force. */
  memberProgress(): MemberProgress[] {
    const { configuration, self, log, nowMs } = this.#context;
    return allMembers(configuration).map(({ id }) => {
      if (id === self) return { memberId: id, chosenThrough: log.chosenThrough, heardAgoMs: 0, caughtUp: true };
      const progress = this.#peers.get(id);
      const heardAgoMs = progress?.heard === true ? nowMs - progress.heardAtMs : null;
      return {
        memberId: id,
        chosenThrough: progress?.chosenThrough ?? (0 as Slot),
        heardAgoMs,
        caughtUp: this.#reconfiguration.isCaughtUp(progress),
      };
    });
  }

  /** Whether the latest membership change is complete (rule 16a, change done). */
  get configurationDone(): boolean {
    return this.#reconfiguration.done;
  }

  /** The configuration that is proposed and not yet used; null if there is none. */
  get nextConfiguration(): Configuration | null {
    return this.#reconfiguration.next;
  }

  /** The configuration in force does not contain this leader. It must hand over. */
  get excluded(): boolean {
    return this.#reconfiguration.excluded;
  }

  /** Another leader got a later configuration chosen. This leader must campaign again. */
  get overtaken(): boolean {
    return this.#reconfiguration.overtaken;
  }

  handlePromise(from: MemberId, message: PromiseReply): void {
    this.#reconfiguration.handlePromise(from, message);
    this.#learner.applyChosen();
    this.noticeChosen();
  }

  handlePromiseNeedsSnapshot(from: MemberId, message: PromiseNeedsSnapshot): void {
    this.#reconfiguration.handlePromiseNeedsSnapshot(from, message);
  }

  /** The slot that this leader proposes next. */
  get nextSlot(): Slot {
    return this.#nextSlot;
  }

  get ready(): boolean {
    return this.#ready;
  }

  /**
   * Whether a round of reads may start. Reads are held from the time a configuration is proposed until a slot above it
   * is chosen: another leader may have acknowledged writes there that this one has not seen (rule 11, linearizable
   * reads; rule 16, configuration in the log).
   */
  get servesReads(): boolean {
    const settled = this.#readsWaitFor !== null && this.#context.log.chosenThrough >= this.#readsWaitFor;
    return this.#ready && settled && !this.#reconfiguration.pending;
  }

  /** Whether this leader's disk is so far behind its followers that it should hand over. */
  get diskLags(): boolean {
    return this.#context.nowMs >= this.#diskLag.deadlineMs;
  }

  get unchosenBytes(): number {
    return this.#unchosenBytes;
  }

  /** The lowest `chosenThrough` of the members that catch up; null if none does. They will ask for what follows. */
  get laggingThrough(): Slot | null {
    let slot = Infinity;
    for (const { peer, lags, linkUp, answeredNonce, chosenThrough } of this.#peers.values())
      if (lags && linkUp && answeredNonce > 0 && !this.#context.sick.has(peer)) slot = Math.min(slot, chosenThrough);
    return slot === Infinity ? null : (slot as Slot);
  }

  /**
   * Whether writes must wait for a voter that lags. While the quorum needs it, it gets every new entry and can apply
   * none. Twice its budget is the most that its memory must hold (rule 26, bounded work).
   */
  get waitsForCatchUp(): boolean {
    const mostBytes = 2 * this.#context.limits.maxAheadBytes;
    for (const { peer, lags, linkUp, aheadBytes } of this.#peers.values())
      if (lags && linkUp && aheadBytes >= mostBytes && this.#needsVoteOf(peer)) return true;
    return false;
  }

  /**
   * Narrows a request for chosen entries to those that `peer` still lacks and that no accept brings. On a slow link a
   * heartbeat overtakes many accepts, so the peer asks for entries that are on their way. Then the range is empty, and
   * starts after them. The peer reports a gap if they do not arrive before the answer.
   */
  narrow(peer: MemberId, { fromSlot, gap }: CatchUp): { fromSlot: Slot; through: number } {
    const progress = this.#peers.get(peer);
    if (progress === undefined) return { fromSlot, through: Infinity };
    const lacked = Math.max(fromSlot, progress.chosenThrough + 1) as Slot;
    if (lacked < progress.streamFrom) return { fromSlot: lacked, through: progress.streamFrom - 1 };
    if (gap) return { fromSlot: lacked, through: progress.next - 1 };
    const sentThrough = Math.min(progress.next - 1, this.#announcedThrough);
    return { fromSlot: Math.max(lacked, sentThrough + 1) as Slot, through: 0 };
  }

  /** The first chosen slot that no message has announced yet; null if there is none. */
  get unannounced(): Slot | null {
    return this.#toldThrough < this.#context.log.chosenThrough ? ((this.#toldThrough + 1) as Slot) : null;
  }

  /**
   * How many bytes of commands can still be proposed. There is no limit while nothing is waiting, so even the largest
   * proposal succeeds eventually.
   */
  get roomBytes(): number {
    const pending = this.#unchosenBytes + this.#queuedBytes;
    return pending === 0 ? Infinity : Math.max(0, this.#context.limits.maxUnchosenBytes - pending);
  }

  /**
   * The nonce of the latest heartbeat. A read is confirmed by a later one, that is, by a round that started after the
   * read (rule 11, linearizable reads).
   */
  get nonce(): number {
    return this.#nonce;
  }

  /**
   * While paused, the leader queues proposals: a transfer of leadership is under way (rule 12, leadership transfer).
   */
  set paused(paused: boolean) {
    this.#paused = paused;
    this.#drainQueue();
  }

  /**
   * Proposes a batch of commands as one slot. During a transfer or a configuration change the batch is queued. A batch
   * above the size limit is refused.
   *
   * Commands may follow the barrier at once. Entries are applied in slot order, so nothing is answered before the
   * barrier is chosen (rule 3, adopt per slot).
   */
  propose(proposalId: number, commands: readonly Uint8Array[]): void {
    const { outbox } = this.#context;
    const bytes = commands.reduce((sum, command) => sum + command.length, 0);
    if (bytes > this.roomBytes) return outbox.failProposal(proposalId, "busy");
    this.#queued.push({ proposalId, commands, bytes });
    this.#queuedBytes += bytes;
    this.#drainQueue();
  }

  #drainQueue(): void {
    if (this.#paused || this.#reconfiguration.pending) return;
    for (const { proposalId, commands } of this.#queued.splice(0)) {
      const value = encodeValue({ kind: "commands", origin: this.ballot, commands });
      this.#proposals.add(this.#nextSlot, proposalId, this.ballot, value);
      this.#proposeValue(value);
    }
    this.#queuedBytes = 0;
  }

  /**
   * Ends this leadership. Queued proposals were never proposed and so fail with a known outcome. The outcome of an
   * incomplete change is unknown.
   */
  abandon(): void {
    for (const { proposalId } of this.#queued.splice(0)) this.#context.outbox.failProposal(proposalId, "notLeader");
    this.#queuedBytes = 0;
    this.#reconfiguration.abandon();
  }

  #proposeValue(value: ValueBytes): Slot {
    const slot = this.#nextSlot;
    assert(ballotsEqual(this.ballot, this.#acceptor.promised), "a leader proposes only while its ballot is promised");
    assert(!this.#reconfiguration.pending, "nothing is proposed above a configuration before it is entered");
    const record = this.#acceptor.acceptAt(slot, value);
    this.#ownAccepts.push({ slot, record });
    if (this.#unchosenSizes.length === 0) this.#waitingSinceMs = this.#context.nowMs;
    this.#unchosenSizes.push({ slot, bytes: value.length });
    this.#unchosenBytes += value.length;
    this.#nextSlot = (slot + 1) as Slot;
    return slot;
  }

  /** The leader's own vote counts only when its own record is durable (rule 5, durable first). */
  ownDurable(record: number): void {
    let done = 0;
    for (const own of this.#ownAccepts) {
      if (own.record > record) break;
      this.#ownThrough = own.slot;
      done += 1;
    }
    if (done === 0) return;
    assert(this.#ownThrough < this.#nextSlot, "a leader votes only for what it has proposed");
    this.#ownAccepts.splice(0, done);
    this.countVotes();
  }

  handleAccepted(from: MemberId, message: Accepted): void {
    const progress = this.#peers.get(from);
    if (progress === undefined || !ballotsEqual(message.ballot, this.ballot)) return;
    assert(message.through < this.#nextSlot, "a slot is accepted at a ballot only after its leader proposed it");
    progress.acknowledge(message, this.#context.nowMs);
    this.#thrift.rank();
    this.countVotes();
  }

  handleAcceptGap(from: MemberId, message: AcceptGap): void {
    const progress = this.#peers.get(from);
    if (progress === undefined || !ballotsEqual(message.ballot, this.ballot)) return;
    progress.hear(this.#context.nowMs);
    // The member reports the same gap for every later accept. Retransmit only once. If the retransmission is lost, a
    // probe finds that out.
    const needless = Math.min(progress.through, this.#context.log.chosenThrough);
    const lostFrom = Math.max(message.expected, needless + 1) as Slot;
    const resendFrom = this.#resendFrom(lostFrom);
    if (progress.next <= lostFrom || progress.rewoundTo === resendFrom) return;
    progress.rewind(resendFrom);
  }

  /**
   * Whether `value`, which is chosen in `slot`, differs from what this leader proposed there. If so, a higher ballot
   * has overtaken this one, and this leader must announce nothing more (rule 3a, when chosen).
   *
   * Above a configuration that this leader does not use yet, values from an earlier leader can be chosen. That is not a
   * conflict.
   */
  conflictsWith(slot: number, value: ValueBytes): boolean {
    if (slot <= this.#context.log.chosenThrough) return false;
    if (slot >= this.#nextSlot) return !this.#reconfiguration.pending;
    const own = this.#context.log.get(slot);
    return own === undefined || !bytesEqual(own.value, value);
  }

  /** A slot is chosen when a quorum of the voters has accepted it at this ballot (rule 3a, when chosen: case a). */
  countVotes(): void {
    const { configuration, self, log } = this.#context;
    const next = log.chosenThrough + 1;
    const needed = quorumSize(configuration);
    const ends: number[] = [];
    for (const { id } of configuration.voters) {
      const progress = this.#peers.get(id);
      const end = id === self ? this.#ownThrough : progress?.holds(next) === true ? progress.through : 0;
      if (end >= next) ends.push(end);
    }
    if (ends.length < needed) return;
    ends.sort((a, b) => b - a);
    log.markChosen(next, ends[needed - 1] as number);
    this.#learner.applyChosen();
    this.noticeChosen();
  }

  /** Updates everything that depends on `chosenThrough`, regardless of how it advanced. */
  noticeChosen(): void {
    const { chosenThrough } = this.#context.log;
    let done = 0;
    for (const { slot, bytes } of this.#unchosenSizes) {
      if (slot > chosenThrough) break;
      this.#unchosenBytes -= bytes;
      done += 1;
    }
    if (done > 0) {
      this.#unchosenSizes.splice(0, done);
      this.#waitingSinceMs = this.#context.nowMs;
      this.#stalled = false;
    }
    assert(this.#unchosenSizes.length > 0 || this.#unchosenBytes === 0, "no bytes wait when no slot does");
    this.#diskLag.update(this.#ownAccepts[0]?.slot ?? Infinity);
    this.#enterConfiguration();
    if (!this.#ready && this.#barrierSlot !== null && chosenThrough >= this.#barrierSlot) this.#becomeReady();
    if (this.#ready && this.#reconfiguration.updateDone((voter) => this.#durableThrough(voter))) this.#trackMembers();
  }

  #enterConfiguration(): void {
    const adopted = this.#reconfiguration.enter();
    if (adopted === null) return;
    // The new voters may have reported some slots as chosen. These slots need not be proposed again.
    assert(adopted.firstSlot >= this.#nextSlot, "a leader never proposes twice in a slot");
    this.#nextSlot = adopted.firstSlot;
    this.#proposeAdopted(adopted.values);
    this.#trackMembers();
  }

  #durableThrough(voter: MemberId): Slot {
    if (voter === this.#context.self) return this.#learner.durableThrough;
    return this.#peers.get(voter)?.durableThrough ?? (0 as Slot);
  }

  #becomeReady(): void {
    this.#ready = true;
    this.#context.outbox.emit({ type: "leaderReady", ballot: this.ballot });
    // Clients of the previous leader are waiting to learn the outcome of their writes. Do not wait for the next
    // heartbeat.
    this.heartbeat();
  }

  /**
   * Sends each member the entries that it lacks, up to the limit of bytes in flight. Runs once after each group of
   * inputs. Members that need the same entries share one message object, so the transport encodes it once.
   */
  pump(): void {
    if (!this.#isThrifty) this.release();
    let made: Map<Slot, Accept> | null = null;
    let needed: Progress[] | null = null;
    for (const progress of this.#peers.values()) {
      if (!progress.linkUp || progress.next >= this.#nextSlot) continue;
      const isNeeded = !this.#isThrifty || (needed ??= this.#thrift.needed(this.#ownThrough)).includes(progress);
      if (isNeeded || progress.next <= this.#thrift.releasedThrough)
        this.#pumpPeer(progress, (made ??= new Map()), isNeeded);
    }
  }

  /** Nothing is held back while writes wait for an election, a transfer or a membership change. */
  get #isThrifty(): boolean {
    return this.#context.thrifty && this.#ready && !this.#paused && this.#reconfiguration.done;
  }

  /** Whether some members get the newest entry only after `release`. */
  get holdsBack(): boolean {
    return this.#isThrifty && this.#thrift.releasedThrough < this.#nextSlot - 1;
  }

  /**
   * Whether new commands should wait, so that more of them share a slot. They would wait for this leader's sync anyway,
   * unless its disk is so slow that slots are chosen without it.
   */
  get collects(): boolean {
    return this.holdsBack && this.#ownAccepts.length > 0 && this.#ownThrough >= this.#context.log.chosenThrough;
  }

  /** Sends everything that was proposed so far to all members. */
  release(): void {
    this.#thrift.release((this.#nextSlot - 1) as Slot);
  }

  #pumpPeer(progress: Progress, made: Map<Slot, Accept>, isNeeded: boolean): void {
    const { log, limits, outbox, nowMs } = this.#context;
    while (progress.next < this.#nextSlot && progress.window.bytes < limits.maxInflightBytes) {
      const evicted = progress.next <= log.truncatedThrough;
      const isFarAhead = progress.lags && (evicted || progress.aheadBytes >= limits.maxAheadBytes);
      if (isFarAhead && !this.#needsVoteOf(progress.peer)) return;
      // The member will fetch the entries that have left memory. It must not ask for those that are still on their way.
      if (evicted && !progress.window.isEmpty) return;
      if (evicted) progress.rewind((log.chosenThrough + 1) as Slot);
      const message = made.get(progress.next) ?? this.#acceptFrom(progress.next);
      // An accept that was held back is no announcement, because the other followers do not get it.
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
    if (!this.#reconfiguration.done) return true;
    if (!isVoter(configuration, member)) return false;
    const keepsUp = ({ linkUp, through }: Progress): boolean => linkUp && through >= log.chosenThrough;
    return this.#stalled || !isQuorum(configuration, (voter) => voter !== member && this.#isMet(voter, keepsUp));
  }

  /**
   * An accept with as many values as fit. All slots from `firstSlot` on were proposed in this ballot, so there are no
   * gaps.
   */
  #acceptFrom(firstSlot: Slot): Accept {
    const { log, limits } = this.#context;
    assert(firstSlot >= this.#base, "an accept carries only slots of its own ballot");
    const values = log.slice(firstSlot, this.#nextSlot - 1, limits.maxMessageBytes).map((entry) => entry.value);
    return { type: "accept", ballot: this.ballot, firstSlot, values, chosenThrough: log.chosenThrough };
  }

  /** The first slot from `wanted` on that belongs to this ballot and is still in memory. */
  #resendFrom(wanted: Slot): Slot {
    const { log } = this.#context;
    const held = wanted > log.truncatedThrough ? wanted : log.chosenThrough + 1;
    return Math.max(held, this.#base) as Slot;
  }

  /** Starts a new round of heartbeats, with a new nonce. */
  heartbeat(): void {
    const { outbox, log, nowMs } = this.#context;
    // A member that hears of a chosen slot needs its entry.
    this.release();
    this.#nonce = this.#context.nextNonce();
    this.#heartbeatAtMs = nowMs;
    this.#stalled = this.#isStalled();
    this.#announcedThrough = log.chosenThrough;
    this.#toldThrough = log.chosenThrough;
    const message = {
      type: "heartbeat",
      ballot: this.ballot,
      nonce: this.#nonce,
      chosenThrough: log.chosenThrough,
    } as const;
    for (const peer of this.#peers.keys()) outbox.send(peer, message);
  }

  handleHeartbeatReply(from: MemberId, message: HeartbeatReply): void {
    const progress = this.#peers.get(from);
    if (progress === undefined || !ballotsEqual(message.ballot, this.ballot)) return;
    progress.hear(this.#context.nowMs);
    progress.report(message);
    this.skip(from, message.chosenThrough);
  }

  /**
   * `peer` already knows everything up to `through` to be chosen. Do not send those slots or wait for the peer to
   * acknowledge them.
   */
  skip(peer: MemberId, through: Slot): void {
    const progress = this.#peers.get(peer);
    if (progress === undefined || through <= progress.through || through > this.#context.log.chosenThrough) return;
    progress.acknowledge({ from: (through + 1) as Slot, through }, this.#context.nowMs);
  }

  /**
   * Whether a quorum, including this leader, answered the heartbeat with this nonce or a later one. While a
   * configuration is proposed, a quorum of its voters must answer too: it may already be in force elsewhere (rule 11,
   * linearizable reads; rule 16, configuration in the log).
   */
  confirmed(nonce: number): boolean {
    return this.#reconfiguration.isQuorum((voter) => this.#isMet(voter, (progress) => progress.answeredNonce >= nonce));
  }

  #isMet(voter: MemberId, holds: (progress: Progress) => boolean): boolean {
    if (voter === this.#context.self) return true;
    const progress = this.#peers.get(voter);
    return progress !== undefined && holds(progress);
  }

  /**
   * Sends a heartbeat if one is due, announces newly chosen slots, and probes members that acknowledge nothing.
   */
  tick(): void {
    const { nowMs, timings } = this.#context;
    const due = nowMs - this.#heartbeatAtMs >= timings.heartbeatMs;
    if (due) this.#reconfiguration.askAgain();
    if (due) this.heartbeat();
    else if (this.#owesAnnouncement) this.#announce();
    // A write that finds the leader idle has nothing to share a message with, so let the fastest quorum decide it.
    if (this.#unchosenSizes.length === 0) this.#thrift.release(this.#nextSlot);
    for (const progress of this.#peers.values()) if (nowMs >= this.#probeAtMs(progress)) this.#probe(progress);
  }

  /**
   * A slow link looks like one that has lost something, so a timeout sends no entry again. An empty accept follows the
   * others instead. It calls no unacknowledged slot chosen, so the member answers with an acknowledgement or a gap.
   */
  #probe(progress: Progress): void {
    const { log, outbox, nowMs } = this.#context;
    const { peer, next: firstSlot, through } = progress;
    const chosenThrough = Math.min(through, log.chosenThrough) as Slot;
    outbox.send(peer, { type: "accept", ballot: this.ballot, firstSlot, values: [], chosenThrough });
    progress.probed(nowMs);
  }

  get #savesHeartbeats(): boolean {
    return this.#isThrifty && this.#context.log.chosenThrough - this.#announcedThrough < MAX_SLOTS_PER_HEARTBEAT.value;
  }

  get #owesAnnouncement(): boolean {
    return (this.#savesHeartbeats ? this.#toldThrough : this.#announcedThrough) < this.#context.log.chosenThrough;
  }

  /** A thrifty leader uses an accept, which may be empty. If all that was sent is chosen, it gets no reply. */
  #announce(): void {
    if (!this.#savesHeartbeats) return this.heartbeat();
    this.release();
    const empty = this.#acceptFrom(this.#nextSlot);
    this.#toldThrough = empty.chosenThrough;
    for (const { peer, next } of this.#peers.values())
      if (next >= this.#nextSlot) this.#context.outbox.send(peer, empty);
  }

  /** Whether nothing was chosen for much longer than any vote takes. The followers are more patient. */
  #isStalled(): boolean {
    const { nowMs, timings, timeouts } = this.#context;
    if (this.#unchosenSizes.length === 0) return false;
    const waitedMs = nowMs - this.#waitingSinceMs;
    return (
      waitedMs >= 2 * timings.heartbeatMs &&
      waitedMs >= Math.min(2 * timeouts.slowestVoteMs, timeouts.chosenStallMs / 2)
    );
  }

  /** When to ask what became of unacknowledged entries. The timeout doubles with each probe. */
  #probeAtMs({ peer, window, linkUp, progressAtMs, probes }: Progress): number {
    if (window.isEmpty || !linkUp) return Infinity;
    return (
      progressAtMs + (this.#context.timeouts.contactMs(peer) / 2) * 2 ** Math.min(probes, MAX_PROBE_DOUBLINGS.value)
    );
  }

  /** The next time at which a tick has something to do, if no message arrives first. */
  get quietUntilMs(): number {
    const { nowMs, timings, timeouts } = this.#context;
    if (this.holdsBack || this.#owesAnnouncement || !this.inContactWithQuorum()) return nowMs;
    let untilMs = Math.min(this.#heartbeatAtMs + timings.heartbeatMs, this.#diskLag.deadlineMs);
    for (const progress of this.#peers.values()) {
      const silentAtMs = progress.heardAtMs + timeouts.contactMs(progress.peer);
      if (silentAtMs >= nowMs) untilMs = Math.min(untilMs, silentAtMs);
      untilMs = Math.min(untilMs, this.#probeAtMs(progress));
    }
    return untilMs;
  }

  /**
   * Whether a quorum was in contact within the last election timeout. If not, the leader steps down (rule 8,
   * quorum-connected leader).
   */
  inContactWithQuorum(): boolean {
    return isQuorum(this.#context.configuration, (voter) =>
      this.#isMet(voter, (progress) => this.#isInContact(progress)),
    );
  }

  /** Whether `member` was in contact within the last election timeout. */
  inContactWith(member: MemberId): boolean {
    return this.#isMet(member, (progress) => this.#isInContact(progress));
  }

  #isInContact(progress: Progress): boolean {
    const { nowMs, timeouts } = this.#context;
    return nowMs - progress.heardAtMs <= timeouts.contactMs(progress.peer);
  }

  linkChanged(peer: MemberId, up: boolean): void {
    const progress = this.#peers.get(peer);
    if (progress === undefined) return;
    progress.linkUp = up;
    if (up) {
      progress.rewind(this.#resendFrom((progress.through + 1) as Slot));
      progress.probes = 0;
      this.heartbeat();
    }
  }

  /**
   * The voter that can take over fastest, among those that work, are in contact and linked, and are accepted by `fits`.
   * It lags only if all of them do. A transfer then waits until it has caught up.
   */
  mostCaughtUp(fits: (voter: MemberId) => boolean = () => true): MemberId | null {
    let best: Progress | null = null;
    for (const { id } of this.#context.configuration.voters) {
      const progress = this.#peers.get(id);
      if (progress === undefined || !progress.linkUp || !this.#isInContact(progress) || !fits(id)) continue;
      if (this.#context.sick.has(id)) continue;
      if (best === null || this.#servesSooner(progress, best)) best = progress;
    }
    return best?.peer ?? null;
  }

  /** Whether `one` would serve sooner than `other` as the next leader. In an idle cluster only their speed differs. */
  #servesSooner(one: Progress, other: Progress): boolean {
    const { behind, timeouts } = this.#context;
    if (one.lags !== other.lags) return other.lags;
    if (one.lags) return one.chosenThrough > other.chosenThrough;
    if (behind.has(one.peer) !== behind.has(other.peer)) return behind.has(other.peer);
    if (one.through !== other.through) return one.through > other.through;
    return timeouts.voteMs(one.peer) < timeouts.voteMs(other.peer);
  }

  /** Whether `peer` must fetch or apply old entries before it could serve. */
  isBehind(peer: MemberId): boolean {
    return this.#peers.get(peer)?.lags !== false || this.#context.behind.has(peer);
  }

  /** Whether `peer` has acknowledged everything that was proposed. */
  hasAcknowledgedAll(peer: MemberId): boolean {
    return this.#peers.get(peer)?.through === this.#nextSlot - 1;
  }
}
