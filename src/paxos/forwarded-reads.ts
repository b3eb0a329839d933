import { assert } from "../base/codec/assert.ts";
import type { Context } from "./context.ts";
import type { MemberId } from "./ids.ts";
import type { ReadIndexReply } from "./messages.ts";
import { MAX_OPEN_ROUNDS, OVERLAP_AFTER_MS } from "./read-index.ts";

/**
 * Linearizable reads at a follower (rule 11, linearizable reads). Waiting reads share one request to the leader, and
 * requests overlap like the leader's rounds.
 *
 * Each request has a new nonce. A reply, however late, answers the reads that arrived before its request was sent, and
 * no others.
 */
export class ForwardedReads {
  readonly #context: Context;
  #waiting: number[] = [];
  /** The unanswered read index requests, oldest first, each with the ids of the reads that wait for it. */
  #asked: { nonce: number; reads: number[]; atMs: number }[] = [];

  constructor(context: Context) {
    this.#context = context;
  }

  add(readId: number): void {
    this.#waiting.push(readId);
  }

  /** Sends a request if one is due. */
  pump(leader: MemberId | null): void {
    const { nowMs, outbox } = this.#context;
    if (leader === null) return this.abandon();
    if (nowMs < this.quietUntilMs(leader)) return;
    // If too many read index requests are open, replace the newest one and move its reads to the new request. Keep the
    // older requests, because their answers should arrive sooner.
    const replaced = this.#asked.length >= MAX_OPEN_ROUNDS.value ? (this.#asked.pop()?.reads ?? []) : [];
    const nonce = this.#context.nextNonce();
    this.#asked.push({ nonce, reads: replaced.concat(this.#waiting), atMs: nowMs });
    this.#waiting = [];
    assert(this.#asked.length <= MAX_OPEN_ROUNDS.value, "the open requests are bounded");
    assert(leader !== this.#context.self, "a leader does not ask itself for a read index");
    outbox.send(leader, { type: "readIndexRequest", nonce });
  }

  /** When the next request is due: for new reads, or because the last request or its reply seems to be lost. */
  quietUntilMs(leader: MemberId): number {
    const last = this.#asked.at(-1);
    const hasNews = this.#waiting.length > 0 && this.#asked.length < MAX_OPEN_ROUNDS.value;
    if (last === undefined) return hasNews ? -Infinity : Infinity;
    const { timeouts } = this.#context;
    // Before resending, allow for a round trip to the leader, and for the heartbeats that confirm its leadership.
    return last.atMs + (hasNews ? OVERLAP_AFTER_MS : timeouts.contactMs(leader) / 2 + timeouts.roundTripMs());
  }

  handleReply({ nonce, slot }: ReadIndexReply): void {
    const answered = this.#asked.splice(0, this.#asked.findIndex((request) => request.nonce === nonce) + 1);
    for (const { reads } of answered)
      for (const readId of reads) this.#context.outbox.answerRead({ readId, ok: true, slot });
  }

  /** The leader is lost or another one took over. All reads fail and can be retried. */
  abandon(): void {
    for (const readId of [...this.#asked.flatMap(({ reads }) => reads), ...this.#waiting]) {
      this.#context.outbox.answerRead({ readId, ok: false });
    }
    this.#asked = [];
    this.#waiting = [];
  }
}
