import { assert } from "../base/codec/assert.ts";
import { bound } from "../base/codec/bound.ts";
import type { Context } from "./context.ts";
import type { MemberId, Slot } from "./ids.ts";
import type { Leader } from "./leader.ts";

/** The shortest time between two overlapping read index rounds. In effect, the second waits for the next tick. */
export const OVERLAP_AFTER_MS = 1;
/** The most read index rounds in flight; further reads wait. It allows one per tick over a round trip of 600 ms. */
export const MAX_OPEN_ROUNDS = bound("openReadRounds", 64);

/** A waiting read: a local one, or a follower's request. */
type Waiting = { readonly readId: number } | { readonly follower: MemberId; readonly nonce: number };

/**
 * Linearizable reads at the leader (rule 11, linearizable reads).
 *
 * Waiting reads share one round of heartbeats, which starts after they arrived. When a quorum has answered it, no other
 * leader can have served in the meantime. So everything acknowledged before the reads is at or below the slot that was
 * chosen when the round began, and the reads may be answered as of that slot.
 *
 * Rounds overlap. Otherwise a read would wait for the round before its own, which is up to two round trips in all. A
 * new round starts when none is open, or at the next tick.
 */
export class ReadIndexRounds {
  readonly #context: Context;
  readonly #leader: Leader;
  #waiting: Waiting[] = [];
  /** The open rounds, oldest first. */
  #rounds: { nonce: number; slot: Slot; reads: Waiting[]; startedAtMs: number }[] = [];

  constructor(context: Context, leader: Leader) {
    this.#context = context;
    this.#leader = leader;
  }

  add(waiting: Waiting): void {
    this.#waiting.push(waiting);
  }

  /** Completes the rounds that a quorum has confirmed, and starts another one if it is due. */
  pump(): void {
    this.#complete();
    const { nowMs, log } = this.#context;
    if (nowMs < this.quietUntilMs) return;
    const nonce = this.#leader.replication.heartbeat();
    this.#rounds.push({ nonce, slot: log.chosenThrough, reads: this.#waiting, startedAtMs: nowMs });
    this.#waiting = [];
    assert(this.#rounds.length <= MAX_OPEN_ROUNDS.value, "the open rounds are bounded");
    this.#complete();
  }

  /** When the next round is due. */
  get quietUntilMs(): number {
    if (this.#waiting.length === 0 || !this.#leader.servesReads) return Infinity;
    const { length } = this.#rounds;
    return length >= MAX_OPEN_ROUNDS.value
      ? Infinity
      : (this.#rounds.at(-1)?.startedAtMs ?? -Infinity) + OVERLAP_AFTER_MS;
  }

  #complete(): void {
    for (let round = this.#rounds[0]; round !== undefined; round = this.#rounds[0]) {
      if (!this.#isConfirmed(round.nonce)) return;
      this.#rounds.shift();
      for (const read of round.reads) this.#answer(read, round.slot);
    }
  }

  /**
   * Whether a quorum, including this leader, answered the heartbeat with this nonce or a later one. While a
   * configuration is proposed, a quorum of its voters must answer too: it may already be in force elsewhere (rule 11,
   * linearizable reads; rule 16, configuration in the log).
   */
  #isConfirmed(nonce: number): boolean {
    const { reconfiguration, followers } = this.#leader;
    return reconfiguration.isQuorum((voter) =>
      followers.satisfies(voter, (progress) => progress.answeredNonce >= nonce),
    );
  }

  #answer(read: Waiting, slot: Slot): void {
    const { outbox } = this.#context;
    assert(slot <= this.#context.log.chosenThrough, "a read index is a chosen slot");
    if ("readId" in read) outbox.answerRead({ readId: read.readId, ok: true, slot });
    else outbox.send(read.follower, { type: "readIndexReply", ballot: this.#leader.ballot, nonce: read.nonce, slot });
  }

  /** The leadership ended. Local reads fail and can be retried; followers notice by themselves. */
  abandon(): void {
    for (const read of [...this.#rounds.flatMap(({ reads }) => reads), ...this.#waiting]) {
      if ("readId" in read) this.#context.outbox.answerRead({ readId: read.readId, ok: false });
    }
    this.#rounds = [];
    this.#waiting = [];
  }
}
