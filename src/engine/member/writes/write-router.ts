import { assert } from "../../../base/codec/assert.ts";
import { bound } from "../../../base/codec/bound.ts";
import { SynodError } from "../../../base/errors/synod-error.ts";
import type { ErrorCode } from "../../../base/errors/table.ts";
import { busyAtLimit } from "../../../base/limit-errors.ts";
import type { MemberId } from "../../../paxos/ids.ts";
import type { ProposalFailure } from "../../../paxos/interface.ts";
import type { Result } from "../../state-machine.ts";
import { encodeEngineCommand, timestampCommand } from "../../state/commands.ts";
import { noSpaceError } from "../quota/no-space.ts";
import type { Context } from "../context.ts";
import type { ForwardedAnswer } from "../peers/peer-messages.ts";
import type { SpaceGuard } from "../quota/space-guard.ts";
import { PROPOSAL_OVERHEAD_BYTES, type WriteAdmission } from "./write-admission.ts";
import { ANSWERED, type Batch, type Write } from "./write.ts";

type Needs = Pick<
  Context,
  | "parts"
  | "machine"
  | "commands"
  | "clock"
  | "core"
  | "peers"
  | "logClock"
  | "state"
  | "mayPropose"
  | "linkedLeader"
  | "linkedCandidate"
  | "waitMs"
  | "schedule"
>;

/** The most commands and bytes in one proposal or forwarded batch. */
export type BatchLimits = Readonly<Record<"batchCommands" | "batchBytes", number>>;
const BATCH_COMMANDS = bound("batchCommands", 1_024);
const BATCH_BYTES = bound("batchBytes", 256 * 1024);
/** How long to skip a member that refused a batch because it does not lead. */
const REFUSAL_MS = 10;
/** The bytes reserved in each proposal for `advanceTime` commands. A new leader's first proposal can have two. */
const LOG_TIME_BYTES = 2 * 36;

/** With these errors, the leader did not execute a write and never will, so the write may go to another leader. */
const NOT_SERVED: ReadonlySet<ErrorCode> = new Set(["SYNOD_ERR_NO_LEADER", "SYNOD_ERR_STOPPING"]);

/**
 * Sends the writes that `WriteAdmission` admits to the leader, in batches, and finds out what became of them.
 *
 * - If this member leads, it proposes the write.
 * - If another member leads, it forwards the write to that leader. During an election it forwards to the candidate that
 *   this member promised, so that the write is there when the candidate wins.
 * - Otherwise the write waits for a leader until its deadline.
 *
 * A change of leader does not end a batch in flight. A proposal waits until its slot is chosen (`applied`), or the core
 * gives up on it (`failed`). A forwarded batch waits for the old leader's answer (`forwarded`), or the end of its link
 * (`linkClosed`). A write that was certainly not executed then goes to the next leader. One that may have been executed
 * does so only if the machine says that a retry is safe (rule 22, exactly once). Otherwise its outcome is unknown.
 */
export class WriteRouter {
  readonly #context: Needs;
  readonly #admission: WriteAdmission;
  readonly #space: SpaceGuard;
  readonly #limits: BatchLimits;
  readonly #batches = new Map<number, Batch>();
  /**
   * The ids of the proposals whose outcome the Paxos core has not reported yet. Unlike in `#batches`, an id stays here
   * after all its writes have timed out.
   */
  readonly #proposals = new Set<number>();
  #nextId: number;
  /** The last batch that only advanced log time. */
  #timeBatch = 0;
  /** How long the last batch took from leaving the queue until its outcome. */
  #lastBatchMs = 0;
  #endLingering: (() => void) | null = null;
  /** Members that refused a batch because they do not lead, and the time until which they are skipped. */
  readonly #refusals = new Map<MemberId, number>();

  constructor(context: Needs, admission: WriteAdmission, space: SpaceGuard, limits: Partial<BatchLimits> = {}) {
    this.#context = context;
    this.#space = space;
    this.#admission = admission;
    this.#limits = { batchCommands: BATCH_COMMANDS.value, batchBytes: BATCH_BYTES.value, ...limits };
    // Start the batch ids at a random number, so that a late answer to a batch from before a restart matches no new
    // one.
    this.#nextId = context.parts.nonceSeed;
  }

  /** The numbers of batches that wait for an outcome, and of proposals that have had none. */
  get inFlight(): { readonly writeBatches: number; readonly proposals: number } {
    return { writeBatches: this.#batches.size, proposals: this.#proposals.size };
  }

  /** Whether `route` has writes to send and a member that may accept them. */
  get routable(): boolean {
    const { mayPropose, linkedLeader, linkedCandidate } = this.#context;
    return this.#admission.sizes.waiting > 0 && (mayPropose || linkedLeader !== null || linkedCandidate !== null);
  }

  /**
   * Proposes or forwards as many waiting writes as fit in one turn. Returns true if more can be sent in the next turn.
   */
  route(): boolean {
    if (this.#admission.sizes.waiting === 0) return false;
    if (this.#context.mayPropose) return !this.#lingers() && this.#propose();
    if (this.#context.core.isCampaigning) return false;
    this.#admission.refuseLeaderOnly();
    // Prefer the candidate that this member supports to its last known leader. Hearing from a leader clears the
    // candidate, so a candidate that is set is the more recent of the two.
    const next = [this.#context.linkedCandidate, this.#context.linkedLeader].find(
      (peer) => peer !== null && !this.#recentlyRefused(peer),
    );
    return next !== undefined && next !== null && this.#admission.sizes.waiting > 0 && this.#forward(next);
  }

  /**
   * Whether `peer` has just refused writes because it does not lead. Such a peer is skipped for a moment: its successor
   * is often not known yet, and retrying at once would only keep both members busy.
   */
  #recentlyRefused(peer: MemberId): boolean {
    return this.#context.clock.nowMs() < (this.#refusals.get(peer) ?? -Infinity);
  }

  /** Whether the waiting writes can wait a little longer. If so, it schedules the turn that proposes them. */
  #lingers(): boolean {
    const { lingerMs } = this.#admission;
    this.#endLingering?.();
    this.#endLingering = lingerMs === 0 ? null : this.#context.clock.schedule(lingerMs, () => this.#context.schedule());
    return lingerMs > 0;
  }

  #propose(): boolean {
    const { writes: taken, hasMore } = this.#admission.takeToPropose(this.#context.core.roomBytes - LOG_TIME_BYTES);
    // With a full disk, commands that grow the state get proposals of their own, so that only those are refused.
    const grows = ({ command }: Write): boolean => this.#context.commands.grows(command);
    const others = this.#space.refusesGrowth ? taken.filter((write) => !grows(write)) : [];
    this.#proposeAll(others.length === 0 ? taken : taken.filter(grows), true);
    this.#proposeAll(others, false);
    return hasMore;
  }

  #proposeAll(all: readonly Write[], grows: boolean): void {
    for (const batch of this.#split(all)) {
      const { writes, commands: joined } = this.#context.commands.join(batch);
      const commands = joined.map((command) => this.#context.commands.downgrade(command, this.#context.state.version));
      const prefix = this.#timeCommands(writes.some(({ command }) => this.#context.commands.needsLogTime(command)));
      commands.unshift(...prefix);
      const proposalId = this.#open(writes, null, prefix.length);
      this.#context.core.step({ type: "propose", proposalId, commands, grows });
    }
  }

  /** Proposes an entry that only advances log time, unless one is under way. */
  proposeTime(): void {
    if (this.#batches.has(this.#timeBatch)) return;
    if (this.#context.core.roomBytes < LOG_TIME_BYTES + PROPOSAL_OVERHEAD_BYTES) return;
    const commands = this.#timeCommands(true);
    this.#timeBatch = this.#open([], null, commands.length);
    this.#context.core.step({ type: "propose", proposalId: this.#timeBatch, commands, grows: false });
  }

  /**
   * The commands that begin every entry: the wall clock, and log time if it is due. Log time is in the log so that
   * things expire at the same slot on all members.
   */
  #timeCommands(exact: boolean): Uint8Array[] {
    const { clock, logClock, core, state } = this.#context;
    const advances = logClock.readingsToLog(core.ballot, state, clock.nowMs(), exact).map((reading) => {
      const command = encodeEngineCommand({ type: "advanceTime", ...reading });
      assert(2 * command.length <= LOG_TIME_BYTES, "log time commands fit the space reserved for them");
      return command;
    });
    return [timestampCommand(clock.wallMs()), ...advances];
  }

  /** Returns true if more writes can be sent in the next turn. If the link is full, the next tick tries again. */
  #forward(leader: MemberId): boolean {
    let accepted = true;
    const version = this.#context.peers.versionOf(leader) ?? this.#context.machine.versions.first;
    const { writes: taken, hasMore } = this.#admission.takeToForward(leader, version);
    for (const writes of this.#split(taken)) {
      const id = this.#open(writes, leader, 0);
      const commands = writes.map((write) => this.#context.commands.downgrade(write.command, version));
      if (this.#context.peers.send(leader, { type: "forward", id, commands })) continue;
      accepted = false;
      this.#requeue(id);
    }
    return accepted && hasMore;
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
    this.#admission.release(batch.writes, batch.leader);
    return batch;
  }

  /** Requeues a batch that was definitely not executed. Writes that a peer forwarded are refused in the next turn. */
  #requeue(id: number): void {
    for (const write of this.#close(id)?.writes ?? []) this.#admission.requeue(write);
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
    batch.writes.forEach((write, index) => this.#admission.answer(write, results[index + batch.prefix] as Result));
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
        return this.#fail(proposalId, noSpaceError("disk"));
      case "unknown":
        return this.#retryOrGiveUp(proposalId);
    }
  }

  #fail(id: number, error: SynodError): void {
    for (const write of this.#close(id)?.writes ?? []) this.#admission.answer(write, error);
  }

  /** Retries writes that may have been executed, if the log can detect a duplicate. Others end as unknown. */
  #retryOrGiveUp(id: number): void {
    for (const write of this.#close(id)?.writes ?? []) this.#retryIfSafe(write);
  }

  #retryIfSafe(write: Write): void {
    write.maybeExecuted = true;
    if (this.#context.commands.isSafeToRetry(write.command)) this.#admission.requeue(write);
    else this.#admission.answer(write, new SynodError("SYNOD_ERR_OUTCOME_UNKNOWN"));
  }

  /** The leader answered some writes of a forwarded batch. */
  forwarded(from: MemberId, id: number, answers: readonly ForwardedAnswer[]): void {
    const batch = this.#batches.get(id);
    if (batch === undefined || batch.leader !== from) return;
    if (answers.some(({ index }) => index >= batch.writes.length)) return this.#retryOrGiveUp(id);
    for (const { index, outcome } of answers) {
      const write = batch.writes[index] as Write;
      if (write === ANSWERED) continue;
      // Take the write out of the batch. If it is resent to another leader, a later failure of this batch must not
      // affect it.
      batch.writes[index] = ANSWERED;
      batch.answered += 1;
      this.#admission.release([write], from);
      if (outcome instanceof SynodError && NOT_SERVED.has(outcome.code)) this.#waitForAnotherLeader(write, from);
      else if (outcome instanceof SynodError && outcome.code === "SYNOD_ERR_OUTCOME_UNKNOWN") this.#retryIfSafe(write);
      else this.#admission.answer(write, outcome);
    }
    if (batch.answered < batch.writes.length) return;
    this.#close(id);
    this.#lastBatchMs = this.#context.clock.nowMs() - batch.startedAtMs;
  }

  #waitForAnotherLeader(write: Write, refusedBy: MemberId): void {
    this.#refusals.set(refusedBy, this.#context.clock.nowMs() + REFUSAL_MS);
    this.#admission.requeue(write);
  }

  /**
   * Stops skipping the members that refused writes, because a new leader may have refused just before it began to lead.
   */
  forgetRefusals(): void {
    this.#refusals.clear();
  }

  /** Whether a batch that was forwarded to `peer` still has no response. */
  waitsFor(peer: MemberId): boolean {
    return [...this.#batches.values()].some(({ leader }) => leader === peer);
  }

  /** The link to `peer` closed, so batches forwarded over it will never be answered. */
  linkClosed(peer: MemberId): void {
    for (const [id, batch] of this.#batches) if (batch.leader === peer) this.#retryOrGiveUp(id);
    this.#admission.linkClosed(peer);
    this.#refusals.delete(peer);
  }

  /** Answers writes whose deadline has passed. */
  expire(): void {
    if (this.#admission.sizes.held === 0 && this.#batches.size === 0) return;
    const timeoutMs = this.#context.waitMs("request");
    const cutoffMs = this.#context.clock.nowMs() - timeoutMs;
    for (const [id, batch] of this.#batches) if (batch.oldestAtMs <= cutoffMs) this.#expireIn(id, batch, cutoffMs);
    // Refuse queued writes early if too little time is left to commit them. Otherwise, behind a long queue, every write
    // would be sent just before its deadline, and time out with an unknown outcome.
    const hasLeader = this.#context.mayPropose || this.#context.linkedLeader !== null;
    const neededMs = hasLeader ? Math.min(2 * this.#lastBatchMs, timeoutMs / 2) : 0;
    this.#admission.expire(cutoffMs + neededMs, hasLeader);
  }

  /** Answers the expired writes of a batch in progress. The other writes keep waiting for its result. */
  #expireIn(id: number, batch: Batch, cutoffMs: number): void {
    for (const write of batch.writes) {
      if (write.acceptedAtMs <= cutoffMs) this.#admission.answer(write, new SynodError("SYNOD_ERR_OUTCOME_UNKNOWN"));
    }
    batch.oldestAtMs = oldestAt(batch.writes);
    if (batch.oldestAtMs === Infinity) this.#close(id);
  }

  /** Answers all writes, because this member stops or is fenced. The outcome of those in flight is unknown. */
  stop(): void {
    this.#admission.stop();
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
