import { assert } from "../base/codec/assert.ts";
import { isVoter } from "./configuration.ts";
import type { Context } from "./context.ts";
import type { MemberId, Slot } from "./ids.ts";
import type { Leader } from "./leader.ts";
import type { Prepare, Resign } from "./messages.ts";

/**
 * A transfer of leadership (rule 12, leadership transfer). The leader holds new proposals back, waits until the target
 * has acknowledged everything, and then asks it to campaign. If no higher ballot appears within `transferMs`, the
 * transfer has failed and the leader continues.
 *
 * A leader that stops cannot continue anyway, so it resigns instead. Then all voters sync the next ballot at the same
 * time, and the target needs neither pre-votes nor a round trip.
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

  /** Asks the target to campaign once it has caught up, unless the leader should resign now. */
  pump(): "waiting" | "failed" | "resign" {
    const { nowMs, outbox } = this.#context;
    const { ballot } = this.#leader;
    if (nowMs >= this.#deadlineMs) {
      this.#leader.paused = false;
      outbox.emit({ type: "transferFailed", ballot, to: this.target });
      return "failed";
    }
    // Writes must not wait while the target catches up.
    if (this.#sent || this.#leader.isBehind(this.target)) return "waiting";
    this.#leader.paused = true;
    if (!this.#leader.hasAcknowledgedAll(this.target)) return "waiting";
    if (this.#stopping && this.#leader.configurationDone) return "resign";
    this.#sent = true;
    outbox.send(this.target, { type: "transferLeadership", ballot, nonce: this.#context.nextNonce() });
    return "waiting";
  }

  /** Tells the other voters. The leader itself must answer the prepare that this returns, which ends its leadership. */
  resign(): Prepare {
    const { configuration, self, log, outbox } = this.#context;
    const { ballot } = this.#leader;
    const message = { type: "resign", ballot, successor: this.target, chosenThrough: log.chosenThrough } as const;
    for (const { id } of configuration.voters) if (id !== self) outbox.send(id, message);
    return expectedPrepare(message);
  }
}

/**
 * The prepare that the successor is about to send. An acceptor may always promise, so it is safe to answer this even if
 * the successor never opens that ballot.
 */
export function expectedPrepare({ ballot, successor, chosenThrough }: Resign): Prepare {
  const next = { round: ballot.round + 1, memberId: successor };
  return { type: "prepare", ballot: next, fromSlot: (chosenThrough + 1) as Slot };
}
