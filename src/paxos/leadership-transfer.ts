import { assert } from "../base/codec/assert.ts";
import { isQuorum, isVoter } from "./configuration.ts";
import type { Context } from "./context.ts";
import type { MemberId, Slot } from "./ids.ts";
import type { Leader } from "./leader.ts";
import type { Prepare } from "./messages.ts";

/**
 * A transfer of leadership (rule 12, leadership transfer). The leader holds new proposals back, waits until the target
 * has acknowledged everything, and then asks it to campaign. If no higher ballot appears within `transferMs`, the
 * transfer has failed and the leader continues.
 */
export class Transfer {
  readonly target: MemberId;
  readonly #context: Context;
  readonly #leader: Leader;
  readonly #deadlineMs: number;
  readonly #stopping: boolean;
  #sent = false;

  constructor(context: Context, leader: Leader, target: MemberId, stopping: boolean) {
    assert(target !== context.self && isVoter(context.configuration, target), "a leader hands over to another voter");
    this.#context = context;
    this.#leader = leader;
    this.target = target;
    this.#stopping = stopping;
    this.#deadlineMs = context.nowMs + context.timeouts.transferMs(target);
    context.outbox.emit({ type: "transferStarted", ballot: leader.ballot, to: target });
  }

  /** The time at which the transfer counts as failed. */
  get deadlineMs(): number {
    return this.#deadlineMs;
  }

  /**
   * The prepare that the target is about to send, if this leader should answer it in advance; otherwise null.
   *
   * Then both sync the new ballot at the same time, and the target needs no round trip for its promise. An acceptor may
   * always promise, so this is safe even if the target never opens that ballot. But the promise ends this leadership.
   * So only a leader that stops gives it, and only if the target needs no other one.
   */
  get expectedPrepare(): Prepare | null {
    const { configuration, self, log } = this.#context;
    if (!this.#sent || !this.#stopping || !this.#leader.configurationDone) return null;
    if (!isQuorum(configuration, (voter) => voter === self || voter === this.target)) return null;
    const ballot = { round: this.#leader.ballot.round + 1, memberId: this.target };
    return { type: "prepare", ballot, fromSlot: (log.chosenThrough + 1) as Slot };
  }

  /** Asks the target to campaign once it has caught up. Returns false if the transfer has failed. */
  pump(): boolean {
    const { nowMs, outbox } = this.#context;
    if (nowMs >= this.#deadlineMs) {
      this.#leader.paused = false;
      outbox.emit({ type: "transferFailed", ballot: this.#leader.ballot, to: this.target });
      return false;
    }
    // Writes must not wait while the target catches up.
    if (this.#sent || this.#leader.isBehind(this.target)) return true;
    this.#leader.paused = true;
    if (this.#leader.hasAcknowledgedAll(this.target)) {
      this.#sent = true;
      // The target then knows what is chosen, and asks for no report of it.
      if (this.expectedPrepare !== null) this.#leader.heartbeat();
      const nonce = this.#context.nextNonce();
      outbox.send(this.target, { type: "transferLeadership", ballot: this.#leader.ballot, nonce });
    }
    return true;
  }
}
