import type { Context } from "./context.ts";
import type { MemberId, Slot } from "./ids.ts";
import type { Leader } from "./leader.ts";
import type { ReadIndexReply } from "./messages.ts";

/** A waiting read: a local one, or a follower's request. */
type Waiting = { readonly readId: number } | { readonly follower: MemberId; readonly nonce: number };

/**
 * Linearizable reads at the leader (rule 11, linearizable reads).
 *
 * Waiting reads share one round of heartbeats, which starts after they arrived. When a quorum has answered it, no other
 * leader can have served in the meantime. So everything acknowledged before the reads is at or below the slot that was
 * chosen when the round began, and the reads may be answered as of that slot.
 */
export class ReadRounds {
  readonly #context: Context;
  readonly #leader: Leader;
  #waiting: Waiting[] = [];
  #round: { nonce: number; slot: Slot; reads: Waiting[] } | null = null;

  constructor(context: Context, leader: Leader) {
    this.#context = context;
    this.#leader = leader;
  }

  add(waiting: Waiting): void {
    this.#waiting.push(waiting);
  }

  /**
   * Completes the current round if a quorum confirmed it, then starts the next one if reads are waiting and the leader
   * can serve them.
   */
  pump(): void {
    if (this.#round !== null && this.#leader.confirmed(this.#round.nonce)) {
      const { slot, reads } = this.#round;
      this.#round = null;
      for (const read of reads) this.#answer(read, slot);
    }
    if (this.#round !== null || this.#waiting.length === 0 || !this.#leader.servesReads) return;
    this.#leader.heartbeat();
    this.#round = { nonce: this.#leader.nonce, slot: this.#context.log.chosenThrough, reads: this.#waiting };
    this.#waiting = [];
    if (this.#leader.confirmed(this.#round.nonce)) this.pump();
  }

  #answer(read: Waiting, slot: Slot): void {
    const { outbox } = this.#context;
    if ("readId" in read) outbox.answerRead({ readId: read.readId, ok: true, slot });
    else outbox.send(read.follower, { type: "readIndexReply", ballot: this.#leader.ballot, nonce: read.nonce, slot });
  }

  /** The leadership ended. Local reads fail and can be retried; followers notice by themselves. */
  abandon(): void {
    for (const read of [...(this.#round?.reads ?? []), ...this.#waiting]) {
      if ("readId" in read) this.#context.outbox.answerRead({ readId: read.readId, ok: false });
    }
    this.#round = null;
    this.#waiting = [];
  }
}

/**
 * Linearizable reads at a follower. Waiting reads share one request to the leader. Each attempt has a new nonce, so a
 * late reply to an earlier attempt is ignored.
 */
export class ForwardedReads {
  readonly #context: Context;
  #waiting: number[] = [];
  #asked: { nonce: number; reads: number[]; atMs: number } | null = null;

  constructor(context: Context) {
    this.#context = context;
  }

  add(readId: number): void {
    this.#waiting.push(readId);
  }

  /**
   * Sends a request for the waiting reads. If no reply arrives within half an election timeout, it is sent again with a
   * new nonce.
   */
  pump(leader: MemberId | null): void {
    const { nowMs, timings, outbox } = this.#context;
    if (leader === null) return this.abandon();
    if (this.#asked !== null && nowMs - this.#asked.atMs >= timings.electionTimeoutMs / 2) {
      this.#waiting = [...this.#asked.reads, ...this.#waiting];
      this.#asked = null;
    }
    if (this.#asked !== null || this.#waiting.length === 0) return;
    this.#asked = { nonce: this.#context.nextNonce(), reads: this.#waiting, atMs: nowMs };
    this.#waiting = [];
    outbox.send(leader, { type: "readIndexRequest", nonce: this.#asked.nonce });
  }

  /** When the outstanding request must be resent. */
  get quietUntilMs(): number {
    return this.#asked === null ? Infinity : this.#asked.atMs + this.#context.timings.electionTimeoutMs / 2;
  }

  handleReply({ nonce, slot }: ReadIndexReply): void {
    if (this.#asked === null || this.#asked.nonce !== nonce) return;
    for (const readId of this.#asked.reads) this.#context.outbox.answerRead({ readId, ok: true, slot });
    this.#asked = null;
  }

  /** The leader is lost or another one took over. All reads fail and can be retried. */
  abandon(): void {
    for (const readId of [...(this.#asked?.reads ?? []), ...this.#waiting]) {
      this.#context.outbox.answerRead({ readId, ok: false });
    }
    this.#asked = null;
    this.#waiting = [];
  }
}
