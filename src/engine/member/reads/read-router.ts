import { LIMITS } from "../../../base/limits.ts";
import { busyAtLimit } from "../../../base/limit-errors.ts";
import { assert } from "../../../base/codec/assert.ts";
import { bound } from "../../../base/codec/bound.ts";
import { SynodError } from "../../../base/errors/synod-error.ts";
import type { ReadOutcome } from "../../../paxos/interface.ts";
import type { Context } from "../context.ts";

type Needs = Pick<Context, "clock" | "core" | "applier" | "linkedLeader" | "waitMs">;

/** Called with null when the state is recent enough to read, or with the reason for refusing the read. */
export type ReadAnswer = (error: SynodError | null) => void;

/** The most unanswered reads. Further ones are refused as busy. */
const MAX_READS = bound("pendingReads", LIMITS.pendingReads.value, 4);

interface Read {
  readonly answer: ReadAnswer;
  readonly acceptedAtMs: number;
}

/**
 * Answers each linearizable read exactly once (rule 11, linearizable reads).
 *
 * All reads of one turn share one request to the core. The response names a slot, and the reads wait until this member
 * has applied it. If the leader does not respond, the request goes to the next leader.
 */
export class ReadRouter {
  readonly #context: Needs;
  readonly #maxReads: number;
  #waiting: Read[] = [];
  readonly #asked = new Map<number, Read[]>();
  /** Reads that are waiting for a slot to be applied, sorted by slot. */
  #confirmed: { slot: number; reads: Read[] }[] = [];
  #nextId = 1;
  #held = 0;

  constructor(context: Needs, maxReads = MAX_READS.value) {
    this.#context = context;
    this.#maxReads = maxReads;
  }

  get held(): number {
    return this.#held;
  }

  /** Whether `route` has a request to send. */
  get routable(): boolean {
    return this.#waiting.length > 0 && this.#knowsLeader;
  }

  get #knowsLeader(): boolean {
    return this.#context.core.leads || this.#context.linkedLeader !== null;
  }

  submit(answer: ReadAnswer): void {
    if (this.#held >= this.#maxReads) return answer(busyAtLimit("pendingReads"));
    this.#held += 1;
    this.#waiting.push({ answer, acceptedAtMs: this.#context.clock.nowMs() });
  }

  /** Sends the core one request for all reads since the last turn, if there is a leader. */
  route(): void {
    if (!this.routable) return;
    const id = this.#nextId;
    this.#nextId += 1;
    this.#asked.set(id, this.#waiting);
    this.#waiting = [];
    this.#context.core.step({ type: "read", readId: id });
  }

  /** Handles the core's response. Reads that it refused wait for the next turn, until their deadline. */
  outcome(outcome: ReadOutcome): void {
    const reads = this.#asked.get(outcome.readId);
    this.#asked.delete(outcome.readId);
    if (reads === undefined) return;
    if (!outcome.ok) {
      this.#waiting = [...reads, ...this.#waiting];
      return;
    }
    this.#confirmed.push({ slot: outcome.slot, reads });
    // Sorting by slot is cheap, because the list is nearly sorted: slots only decrease when the leader changes.
    this.#confirmed.sort((a, b) => a.slot - b.slot);
  }

  /** Answers the reads whose slot has been applied. Called once per turn, after entries were applied. */
  release(): void {
    if (this.#confirmed.length === 0) return;
    const applied = this.#context.applier.slot;
    let done = 0;
    while (done < this.#confirmed.length && (this.#confirmed[done] as { slot: number }).slot <= applied) done += 1;
    for (const { reads } of this.#confirmed.splice(0, done)) for (const read of reads) this.#answer(read, null);
  }

  #answer(read: Read, error: SynodError | null): void {
    assert(this.#held > 0, "each read is answered only once");
    this.#held -= 1;
    read.answer(error);
  }

  /** Fails reads whose deadline has passed. Retrying a read is always safe. */
  expire(): void {
    if (this.#held === 0) return;
    const cutoffMs = this.#context.clock.nowMs() - this.#context.waitMs("request");
    // Collect the expired reads and fail them after the scan, because a read's callback may submit another read.
    const expired: Read[] = [];
    const inTime = (read: Read): boolean => {
      if (read.acceptedAtMs > cutoffMs) return true;
      expired.push(read);
      return false;
    };
    this.#waiting = this.#waiting.filter(inTime);
    for (const [id, reads] of this.#asked) {
      const left = reads.filter(inTime);
      if (left.length === 0) this.#asked.delete(id);
      else if (left.length < reads.length) this.#asked.set(id, left);
    }
    this.#confirmed = this.#confirmed.flatMap(({ slot, reads }) => {
      const left = reads.filter(inTime);
      return left.length === 0 ? [] : [{ slot, reads: left }];
    });
    for (const read of expired)
      this.#answer(read, new SynodError(this.#knowsLeader ? "SYNOD_ERR_TIMEOUT" : "SYNOD_ERR_NO_LEADER"));
  }

  /** Fails all reads with `error`. */
  stop(error: SynodError): void {
    const all = [this.#waiting, ...this.#asked.values(), ...this.#confirmed.map(({ reads }) => reads)].flat();
    this.#waiting = [];
    this.#asked.clear();
    this.#confirmed = [];
    for (const read of all) this.#answer(read, error);
  }
}
