import { busyAtLimit } from "../../../base/limit-errors.ts";
import { isWithinShare, Shares } from "../../../base/shares.ts";
import { assert } from "../../../base/codec/assert.ts";
import { bound } from "../../../base/codec/bound.ts";
import { LIMITS } from "../../../base/limits.ts";
import { SynodError } from "../../../base/errors/synod-error.ts";
import type { ErrorCode } from "../../../base/errors/table.ts";
import type { MemberId } from "../../../paxos/ids.ts";
import type { ProposalFailure } from "../../../paxos/interface.ts";
import type { Result } from "../../state-machine.ts";
import { encodeEngineCommand, stampCommand } from "../../state/commands.ts";
import { isForgotten } from "../../state/results.ts";
import { weightOfSize } from "../../state/weight.ts";
import type { ForwardedAnswer } from "../peers/peer-messages.ts";
import { partyOf, WritePacer } from "./write-pacer.ts";
import type { Context } from "../context.ts";
import { ANSWERED, type Batch, type Write, type WriteDone, type WriteSource } from "./write.ts";
import { defaultWriteLimits, type WriteLimits } from "./write-limits.ts";
import type { MemoryQuota } from "../quota/memory-quota.ts";
import type { SpaceGuard } from "../quota/space-guard.ts";
import { MAX_UNSYNCED_BYTES } from "../health/member-health.ts";

/** How long to skip a member that refused a batch because it does not lead. */
const REFUSAL_MS = 10;
/**
 * A forwarded write expires this much earlier on the leader, so that its refusal reaches the follower before the
 * follower reports the outcome as unknown.
 */
const PEER_HEADSTART_MS = 500;
/** The share of `maxBytes` that expensive writes may take while they wait. */
const PACED_SHARE = 3 / 4;
/** How many urgent writes a member accepts beyond `maxWrites`. */
const URGENT_RESERVE = bound("renewalReserve", 4_096);
/** An upper bound for the commands that advance log time in one proposal. A new leader needs two. */
const LOG_TIME_BYTES = 2 * 36;
/** An upper bound for the bytes that a proposal and its stamp add to each command, even when it holds only one. */
const PROPOSAL_OVERHEAD_BYTES = 64;

/**
 * These errors mean that the leader did not execute a write and never will, so it is safe to send the write to another
 * leader.
 */
const NOT_SERVED: ReadonlySet<ErrorCode> = new Set([
  "SYNOD_ERR_NO_LEADER",
  "SYNOD_ERR_STOPPING",
  "SYNOD_ERR_FENCED",
  "SYNOD_ERR_FORKED",
]);

/** More specific than the error's default message, which also covers disks. */
const NO_MEMORY =
  "The state has reached the members' memory quota. Nothing was changed. Delete data, or give the members more memory.";

/**
 * Accepts writes from clients and peers, and answers each exactly once.
 *
 * - If this member leads, it proposes the write.
 * - If another member leads, it forwards the write to that leader. During an election it forwards to the candidate that
 *   this member promised, so that the write is there when the candidate wins.
 * - Otherwise the write waits for a leader until its deadline.
 *
 * A write that a leader may have received is sent again only if the machine says that the retry is safe (rule 22,
 * exactly once).
 */
export class WriteRouter {
  readonly #context: Context;
  readonly #space: SpaceGuard;
  readonly #memory: MemoryQuota;
  readonly #limits: WriteLimits;
  /** Writes that have not been proposed or forwarded yet. */
  #waiting: Write[] = [];
  /** Whether `#waiting` must be sorted, because writes were put back into it. */
  #disordered = false;
  readonly #batches = new Map<number, Batch>();
  /** The ids of the proposals without an outcome. A batch ends earlier if all its writes expire. */
  readonly #proposals = new Set<number>();
  /** By `Batch.leader`, so that writes to a leader that hangs do not hold up those to the next one. */
  readonly #pacers = new Map<MemberId | null, WritePacer>();
  #nextId: number;
  #nextOrder = 1;
  #held = 0;
  #heldBytes = 0;
  /** The bytes of the writes that arrived while the queue was half full. Others are not counted, to keep them cheap. */
  readonly #shares = new Shares();
  /** The last batch that only advanced log time. */
  #timeBatch = 0;
  /** How long the last batch took from leaving the queue until its outcome. */
  #lastBatchMs = 0;
  /** Members that refused a batch because they do not lead, and the time until which they are skipped. */
  readonly #refusals = new Map<MemberId, number>();

  constructor(context: Context, space: SpaceGuard, memory: MemoryQuota, limits: Partial<WriteLimits> = {}) {
    this.#context = context;
    this.#space = space;
    this.#memory = memory;
    // The first id is random, because a leader may answer a batch of the previous boot over a link of this one.
    this.#nextId = context.parts.nonceSeed;
    this.#limits = { ...defaultWriteLimits(context.plan.writesBytes), ...limits };
  }

  /** The number of unanswered writes, and how many of them wait for a leader. */
  get sizes(): { readonly held: number; readonly waiting: number } {
    return { held: this.#held, waiting: this.#waiting.length };
  }

  /** The numbers of batches that wait for an outcome, and of proposals that have had none. */
  get inFlight(): { readonly batches: number; readonly proposals: number } {
    return { batches: this.#batches.size, proposals: this.#proposals.size };
  }

  /** Whether writes wait for earlier ones to end. Expensive ones are first in the queue, as others pass them. */
  get isPacing(): boolean {
    const [first] = this.#waiting;
    return first !== undefined && (first.weight > 0 || this.#exceedsWindow);
  }

  get #exceedsWindow(): boolean {
    return this.#heldBytes > this.#limits.windowBytes;
  }

  #pacerFor(leader: MemberId | null): WritePacer {
    let pacer = this.#pacers.get(leader);
    if (pacer === undefined) this.#pacers.set(leader, (pacer = new WritePacer(this.#limits.windowBytes)));
    return pacer;
  }

  /** Whether some writes may wait for long, although this member leads. */
  get holdsBack(): boolean {
    return this.isPacing || (this.#waiting.length > 0 && (this.#logIsFull || this.#memory.full));
  }

  /**
   * Whether writes must wait, because a member could not hold more of the log. That concerns the room on the disk, the
   * entries that wait for the disk, and those that a voter cannot apply yet.
   */
  get #logIsFull(): boolean {
    const { parts, core } = this.#context;
    const { waitingBytes } = parts.storage.stats();
    return this.#space.holdsGrowth || waitingBytes >= MAX_UNSYNCED_BYTES.value || core.waitsForCatchUp;
  }

  /** Whether `route` has writes to send and a member that may accept them. */
  get routable(): boolean {
    const { mayPropose, linkedLeader, linkedCandidate } = this.#context;
    return this.#waiting.length > 0 && (mayPropose || linkedLeader !== null || linkedCandidate !== null);
  }

  /** Submits a command of this leader. If it loses its role, the next leader makes its own decision. */
  submitOwn(command: Uint8Array, done: WriteDone): void {
    this.submit(command, done, { isCongested: () => false });
    this.#context.schedule();
  }

  /** Queues a write. The next turn calls `route`. */
  submit(command: Uint8Array, done: WriteDone, source: WriteSource | null = null): void {
    const { maxWrites, maxBytes } = this.#limits;
    // A small write counts with this size, so that one number stands for both limits.
    const leastBytes = Math.ceil(maxBytes / maxWrites);
    const freeBytes = Math.min((maxWrites - this.#held) * leastBytes, maxBytes - this.#heldBytes);
    const party = freeBytes < maxBytes / 2 ? partyOf(command, this.#context.commands.senderBytes(command)) : null;
    const isFull =
      this.#heldBytes + command.length > maxBytes ||
      (party !== null && !isWithinShare(this.#shares.of(party), freeBytes));
    const goesFirst = (isFull || this.#exceedsWindow) && this.#context.commands.isUrgent(command);
    if (isFull && !(goesFirst && this.#held < maxWrites + URGENT_RESERVE.value))
      return done(busyAtLimit("pendingWrites"));
    this.#disordered ||= goesFirst;
    this.#held += 1;
    this.#heldBytes += command.length;
    this.#waiting.push({
      order: goesFirst ? 0 : this.#nextOrder,
      command,
      done: party === null ? done : this.#countUntil(done, party, Math.max(command.length, leastBytes)),
      acceptedAtMs: this.#context.clock.nowMs(),
      source,
      weight: 0,
      party: "",
      maybeExecuted: false,
      answered: false,
    });
    this.#nextOrder += 1;
  }

  #countUntil(done: WriteDone, party: string, bytes: number): WriteDone {
    this.#shares.add(party, bytes);
    return (outcome) => {
      this.#shares.add(party, -bytes);
      done(outcome);
    };
  }

  /**
   * Proposes or forwards as many waiting writes as fit in one turn. Returns true if more can be sent in the next turn.
   */
  route(): boolean {
    if (this.#waiting.length === 0) return false;
    if (this.#disordered) this.#waiting.sort((a, b) => a.order - b.order);
    this.#disordered = false;
    if (this.#context.mayPropose) return this.#propose();
    if (this.#context.core.isCampaigning) return false;
    this.#refuseForwarded();
    // A member supports a candidate only until it hears a leader. So the candidate is the newer of the two.
    const next = [this.#context.linkedCandidate, this.#context.linkedLeader].find(
      (peer) => peer !== null && !this.#recentlyRefused(peer),
    );
    return next !== undefined && next !== null && this.#waiting.length > 0 && this.#forward(next);
  }

  /**
   * Refuses writes that a peer forwarded here. The peer can find the new leader itself, and forwarding again could go
   * in circles.
   */
  #refuseForwarded(): void {
    const refused = this.#waiting.filter((write) => write.source !== null);
    if (refused.length === 0) return;
    this.#waiting = this.#waiting.filter((write) => write.source === null);
    for (const write of refused) this.#answer(write, new SynodError("SYNOD_ERR_NO_LEADER"));
  }

  /**
   * A member often learns that the old leader stepped down before it learns of the new one. Asking the old leader again
   * and again would only keep both busy.
   */
  #recentlyRefused(peer: MemberId): boolean {
    return this.#context.clock.nowMs() < (this.#refusals.get(peer) ?? -Infinity);
  }

  /**
   * Refuses commands that are too new for `version` of the state. They must not get into the log before all members
   * understand them: older members would refuse them, and their states would differ (rule 25a, rolling updates).
   */
  #refuseAbove(version: number): void {
    if (version >= this.#context.machine.versions.newest) return;
    const isTooNew = ({ command }: Write): boolean => this.#context.commands.versionOf(command) > version;
    const refused = this.#waiting.filter(isTooNew);
    if (refused.length === 0) return;
    this.#waiting = this.#waiting.filter((write) => !isTooNew(write));
    for (const write of refused) this.#answer(write, tooNewError(this.#context));
  }

  #propose(): boolean {
    this.#refuseAbove(this.#context.state.version);
    const { full } = this.#memory;
    if (full && this.#memory.exhausted) this.#refuseGrowth();
    const held = full || this.#logIsFull ? this.#takeGrowing() : [];
    const taken = this.#takeTurn(null, this.#context.core.roomBytes - LOG_TIME_BYTES);
    this.#proposeTurn(taken);
    const more = taken.length > 0 && this.#waiting.length > 0;
    for (const write of held) this.#wait(write);
    return more;
  }

  #refuseGrowth(): void {
    const refused = this.#takeGrowing();
    if (refused.length === 0) return;
    this.#context.parts.observer.proposalsEnded("memoryFull", refused.length);
    for (const write of refused) this.#answer(write, new SynodError("SYNOD_ERR_NO_SPACE", NO_MEMORY));
  }

  /** Removes the writes that grow the state from the queue. */
  #takeGrowing(): Write[] {
    const growing: Write[] = [];
    const others: Write[] = [];
    for (const write of this.#waiting) (this.#context.commands.grows(write.command) ? growing : others).push(write);
    this.#waiting = others;
    return growing;
  }

  #proposeTurn(taken: readonly Write[]): void {
    // With a full disk, commands that grow the state get proposals of their own, so that only those are refused.
    const full = this.#space.refusesGrowth;
    const isGrowing = ({ command }: Write): boolean => this.#context.commands.grows(command);
    const kinds = full ? [taken.filter(isGrowing), taken.filter((write) => !isGrowing(write))] : [taken];
    kinds.forEach((writes, kind) => this.#proposeAll(writes, full && kind === 1));
  }

  #proposeAll(all: readonly Write[], shrinking: boolean): void {
    for (const batch of this.#split(all)) {
      const { writes, commands } = this.#context.commands.join(batch);
      const prefix = this.#timeCommands(writes.some(({ command }) => this.#context.commands.needsLogTime(command)));
      commands.unshift(...prefix);
      const proposalId = this.#open(writes, null, prefix.length);
      this.#context.core.step({ type: "propose", proposalId, commands, grows: !shrinking });
    }
  }

  /**
   * Takes the waiting writes for one turn: at least one, even if it exceeds the per-turn byte limit, but never more
   * than fit in `roomBytes`. Later writes overtake an expensive one that must wait.
   */
  #takeTurn(leader: MemberId | null, roomBytes: number): Write[] {
    const pacer = this.#pacerFor(leader);
    const taken: Write[] = [];
    const passed: Write[] = [];
    let bytes = 0;
    for (const write of this.#waiting) {
      const total = bytes + write.command.length;
      if (total + (taken.length + 1) * PROPOSAL_OVERHEAD_BYTES > roomBytes || pacer.isWindowFullFor(write)) break;
      if (taken.length > 0 && total > this.#limits.turnBytes) break;
      if (this.#pace(write, pacer, leader)) {
        taken.push(write);
        bytes = total;
      } else {
        passed.push(write);
      }
    }
    const rest = this.#waiting.slice(taken.length + passed.length);
    const surplus = passed.splice(this.#countWithinShare(passed));
    this.#waiting = passed.length === 0 ? rest : passed.concat(rest);
    for (const write of surplus) this.#answer(write, busyAtLimit("pacedWrites"));
    return taken;
  }

  /** How many of these expensive writes may keep waiting. They must leave room for the writes of other clients. */
  #countWithinShare(writes: readonly Write[]): number {
    let bytes = 0;
    const first = writes.findIndex(({ command }) => (bytes += command.length) > this.#limits.maxBytes * PACED_SHARE);
    return Math.min(first === -1 ? writes.length : first, LIMITS.pacedWrites.value);
  }

  /** Returns false if the write must wait. One that waits is weighed again only once its turn has come. */
  #pace(write: Write, pacer: WritePacer, leader: MemberId | null): boolean {
    if (!hasRoomFor(write, pacer)) return false;
    // The leader paces the work of a write. At a follower only its size counts, because later writes share its link.
    write.weight = leader === null ? this.#context.state.weigh(write.command) : weightOfSize(write.command.length);
    if (write.weight > 0) write.party ||= partyOf(write.command, this.#context.commands.senderBytes(write.command));
    if (!hasRoomFor(write, pacer)) return false;
    pacer.add(write);
    return true;
  }

  /** Proposes an entry that only advances log time, unless one is under way. */
  proposeTime(): void {
    if (this.#batches.has(this.#timeBatch)) return;
    if (this.#context.core.roomBytes < LOG_TIME_BYTES + PROPOSAL_OVERHEAD_BYTES) return;
    const commands = this.#timeCommands(true);
    this.#timeBatch = this.#open([], null, commands.length);
    this.#context.core.step({ type: "propose", proposalId: this.#timeBatch, commands, grows: false });
  }

  /** Every entry begins with these. Log time is in the log so that things expire at the same slot on all members. */
  #timeCommands(exact: boolean): Uint8Array[] {
    const { clock, logClock, core, state } = this.#context;
    const advances = logClock.readingsToLog(core.ballot, state, clock.nowMs(), exact).map((reading) => {
      const command = encodeEngineCommand({ type: "advanceTime", ...reading });
      assert(2 * command.length <= LOG_TIME_BYTES, "log time commands fit the space reserved for them");
      return command;
    });
    return [stampCommand(clock.wallMs()), ...advances];
  }

  /** Returns true if more writes can be sent in the next turn. If the link is full, the next tick tries again. */
  #forward(leader: MemberId): boolean {
    this.#refuseAbove(this.#context.peers.versionOf(leader) ?? this.#context.machine.versions.first);
    let accepted = true;
    const taken = this.#takeTurn(leader, Infinity);
    for (const writes of this.#split(taken)) {
      const id = this.#open(writes, leader, 0);
      const commands = writes.map((write) => write.command);
      if (this.#context.peers.send(leader, { type: "forward", id, commands })) continue;
      accepted = false;
      this.#requeue(id);
    }
    return accepted && taken.length > 0 && this.#waiting.length > 0;
  }

  *#split(writes: readonly Write[]): Generator<Write[]> {
    let batch: Write[] = [];
    let bytes = 0;
    for (const write of writes) {
      const full = batch.length >= this.#limits.batchCommands || bytes + write.command.length > this.#limits.batchBytes;
      if (full && batch.length > 0) {
        yield batch;
        batch = [];
        bytes = 0;
      }
      batch.push(write);
      bytes += write.command.length;
    }
    if (batch.length > 0) yield batch;
  }

  #open(writes: readonly Write[], leader: MemberId | null, prefix: number): number {
    assert(leader !== null || this.#context.mayPropose, "only a leader with a loaded state proposes");
    const id = this.#nextId;
    this.#nextId += 1;
    if (leader === null) this.#proposals.add(id);
    this.#batches.set(id, {
      writes: [...writes],
      answered: 0,
      startedAtMs: this.#context.clock.nowMs(),
      leader,
      prefix,
      oldestAtMs: oldestAt(writes),
    });
    return id;
  }

  #close(id: number): Batch | undefined {
    const batch = this.#batches.get(id);
    if (batch === undefined) return undefined;
    this.#batches.delete(id);
    const pacer = this.#pacerFor(batch.leader);
    for (const write of batch.writes) pacer.remove(write);
    return batch;
  }

  #answer(write: Write, outcome: Result | SynodError): void {
    if (write.answered) return;
    write.answered = true;
    this.#held -= 1;
    this.#heldBytes -= write.command.length;
    assert(this.#held > 0 || this.#heldBytes === 0, "no bytes are held when no write is");
    const isUncertain = outcome instanceof SynodError && write.maybeExecuted;
    // The state does not remember these refusals, so another copy of the write may be executed, earlier or later.
    const isUnreliable =
      write.maybeExecuted && "type" in outcome && isForgotten(this.#context.machine.results, outcome);
    write.done(isUncertain || isUnreliable ? new SynodError("SYNOD_ERR_OUTCOME_UNKNOWN") : outcome);
  }

  /** Requeues a batch that was definitely not executed. Writes that a peer forwarded are refused in the next turn. */
  #requeue(id: number): void {
    for (const write of this.#close(id)?.writes ?? []) this.#wait(write);
  }

  #wait(write: Write): void {
    if (write.answered) return;
    this.#waiting.push(write);
    this.#disordered = true;
  }

  /** The batch was applied, with one result per command. */
  applied(proposalId: number, resultsOfCommands: readonly Result[]): void {
    this.#proposals.delete(proposalId);
    const batch = this.#close(proposalId);
    if (batch === undefined) return;
    assert(batch.leader === null, "only a batch that was proposed here has a proposal id");
    const results = this.#context.machine.results.separate?.(resultsOfCommands) ?? resultsOfCommands;
    assert(results.length === batch.writes.length + batch.prefix, "every write has exactly one result");
    this.#lastBatchMs = this.#context.clock.nowMs() - batch.startedAtMs;
    if (batch.writes.length > 0) {
      this.#context.parts.observer.proposalsEnded("chosen", batch.writes.length);
      this.#context.parts.observer.committed(this.#lastBatchMs / 1_000);
    }
    batch.writes.forEach((write, index) => this.#answer(write, results[index + batch.prefix] as Result));
  }

  /** The core reports that the batch was not chosen, or that its outcome is unknown. */
  failed(proposalId: number, failure: ProposalFailure): void {
    this.#proposals.delete(proposalId);
    const batch = this.#batches.get(proposalId);
    if (batch === undefined) return;
    this.#context.parts.observer.proposalsEnded(failure, batch.writes.length);
    switch (failure) {
      case "notLeader":
      case "superseded":
        return this.#requeue(proposalId);
      case "busy":
        return this.#fail(proposalId, busyAtLimit("pendingWrites"));
      case "diskFull":
        return this.#fail(proposalId, new SynodError("SYNOD_ERR_NO_SPACE"));
      case "unknown":
        return this.#retryOrGiveUp(proposalId);
    }
  }

  #fail(id: number, error: SynodError): void {
    for (const write of this.#close(id)?.writes ?? []) this.#answer(write, error);
  }

  /**
   * Retries writes that may have been executed, if the log can detect a duplicate. The others end with an unknown
   * outcome.
   */
  #retryOrGiveUp(id: number): void {
    for (const write of this.#close(id)?.writes ?? []) this.#retryIfSafe(write);
  }

  #retryIfSafe(write: Write): void {
    write.maybeExecuted = true;
    if (this.#context.commands.isSafeToRetry(write.command)) this.#wait(write);
    else this.#answer(write, new SynodError("SYNOD_ERR_OUTCOME_UNKNOWN"));
  }

  /** The leader answered some writes of a forwarded batch. */
  forwarded(from: MemberId, id: number, answers: readonly ForwardedAnswer[]): void {
    const batch = this.#batches.get(id);
    if (batch === undefined || batch.leader !== from) return;
    if (answers.some(({ index }) => index >= batch.writes.length)) return this.#retryOrGiveUp(id);
    for (const { index, outcome } of answers) {
      const write = batch.writes[index] as Write;
      if (write === ANSWERED) continue;
      // A write that is sent to another leader must not be affected by what happens to the rest of this batch.
      batch.writes[index] = ANSWERED;
      batch.answered += 1;
      this.#pacerFor(from).remove(write);
      if (outcome instanceof SynodError && NOT_SERVED.has(outcome.code)) this.#waitForAnotherLeader(write, from);
      else if (outcome instanceof SynodError && outcome.code === "SYNOD_ERR_OUTCOME_UNKNOWN") this.#retryIfSafe(write);
      else this.#answer(write, outcome);
    }
    if (batch.answered < batch.writes.length) return;
    this.#close(id);
    this.#lastBatchMs = this.#context.clock.nowMs() - batch.startedAtMs;
  }

  #waitForAnotherLeader(write: Write, refusedBy: MemberId): void {
    this.#refusals.set(refusedBy, this.#context.clock.nowMs() + REFUSAL_MS);
    this.#wait(write);
  }

  /** A successor may have refused a write just before it heard that it should lead. */
  leaderChanged(): void {
    this.#refusals.clear();
  }

  /** Whether a batch that was forwarded to `peer` still has no response. */
  waitsFor(peer: MemberId): boolean {
    return [...this.#batches.values()].some(({ leader }) => leader === peer);
  }

  /** The link to `peer` closed, so batches forwarded over it will never be answered. */
  linkClosed(peer: MemberId): void {
    for (const [id, batch] of this.#batches) if (batch.leader === peer) this.#retryOrGiveUp(id);
    this.#pacers.delete(peer);
    this.#refusals.delete(peer);
  }

  /** Answers writes whose deadline has passed. */
  expire(): void {
    if (this.#held === 0 && this.#batches.size === 0) return;
    const timeoutMs = this.#context.waitMs("request");
    const cutoffMs = this.#context.clock.nowMs() - timeoutMs;
    for (const [id, batch] of this.#batches) if (batch.oldestAtMs <= cutoffMs) this.#expireIn(id, batch, cutoffMs);
    // A write that has too little time left to be chosen is refused. Otherwise, behind a long queue, every write would
    // leave just before its deadline, and no client would learn an outcome.
    const hasLeader = this.#context.mayPropose || this.#context.linkedLeader !== null;
    const neededMs = hasLeader ? Math.min(2 * this.#lastBatchMs, timeoutMs / 2) : 0;
    const isExpired = ({ acceptedAtMs, source }: Write): boolean =>
      acceptedAtMs - neededMs - (source === null ? 0 : PEER_HEADSTART_MS) <= cutoffMs;
    if (!this.#waiting.some(isExpired)) return;
    const expired = this.#waiting.filter(isExpired);
    this.#waiting = this.#waiting.filter((write) => !isExpired(write));
    for (const write of expired)
      this.#answer(write, hasLeader ? busyAtLimit("writeWaitMs") : new SynodError("SYNOD_ERR_NO_LEADER"));
  }

  /** Answers the expired writes of a batch in progress. The other writes keep waiting for its result. */
  #expireIn(id: number, batch: Batch, cutoffMs: number): void {
    for (const write of batch.writes) {
      if (write.acceptedAtMs <= cutoffMs) this.#answer(write, new SynodError("SYNOD_ERR_OUTCOME_UNKNOWN"));
    }
    batch.oldestAtMs = oldestAt(batch.writes);
    if (batch.oldestAtMs === Infinity) this.#close(id);
  }

  /** Answers all writes. Waiting ones were not executed; for the others the outcome is unknown. */
  stop(): void {
    for (const write of this.#waiting.splice(0)) this.#answer(write, new SynodError("SYNOD_ERR_STOPPING"));
    for (const id of [...this.#batches.keys()]) this.#fail(id, new SynodError("SYNOD_ERR_OUTCOME_UNKNOWN"));
  }
}

/** When the oldest unanswered write was accepted; Infinity if all are answered. */
function oldestAt(writes: readonly Write[]): number {
  return writes.reduce(
    (first, { answered, acceptedAtMs }) => (answered ? first : Math.min(first, acceptedAtMs)),
    Infinity,
  );
}

function hasRoomFor(write: Write, pacer: WritePacer): boolean {
  return write.weight === 0 || (pacer.hasRoomFor(write) && write.source?.isCongested() !== true);
}

/** The error for a command that the state version does not support yet. It names the members to wait for. */
export function tooNewError({ machine, newestVersion, state, others, peers }: Context): SynodError {
  if (newestVersion === state.version && newestVersion < machine.versions.newest)
    return new SynodError(
      "SYNOD_ERR_UPDATING",
      "The setting holdStateVersion keeps the cluster's state at an earlier version, which does not support this request. Nothing was changed. Remove that setting first.",
    );
  const awaited = others.filter(({ id }) => (peers.versionOf(id) ?? 0) <= state.version);
  if (awaited.length === 0) return new SynodError("SYNOD_ERR_UPDATING");
  const names = awaited.map(({ name }) => name).join(", ");
  return new SynodError(
    "SYNOD_ERR_UPDATING",
    `The cluster cannot do this until all members run a release that supports it. Waiting for ${names}: update or start them, or remove them from the cluster. Nothing was changed.`,
  );
}
