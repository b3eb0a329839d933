import type { Context } from "./context.ts";
import type { MemberId } from "./ids.ts";
import type { Leader } from "./leader.ts";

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
  #sent = false;

  constructor(context: Context, leader: Leader, target: MemberId) {
    this.#context = context;
    this.#leader = leader;
    this.target = target;
    this.#deadlineMs = context.nowMs + context.timeouts.transferMs(target);
    leader.paused = true;
    context.outbox.emit({ type: "transferStarted", ballot: leader.ballot, to: target });
  }

  /** The time at which the transfer counts as failed. */
  get deadlineMs(): number {
    return this.#deadlineMs;
  }

  /** Asks the target to campaign once it has caught up. Returns false if the transfer has failed. */
  pump(): boolean {
    const { nowMs, outbox } = this.#context;
    if (nowMs >= this.#deadlineMs) {
      this.#leader.paused = false;
      outbox.emit({ type: "transferFailed", ballot: this.#leader.ballot, to: this.target });
      return false;
    }
    if (!this.#sent && this.#leader.isCaughtUp(this.target)) {
      this.#sent = true;
      const nonce = this.#context.nextNonce();
      outbox.send(this.target, { type: "transferLeadership", ballot: this.#leader.ballot, nonce });
    }
    return true;
  }
}
