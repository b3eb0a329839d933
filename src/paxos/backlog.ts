import { assert } from "../base/codec/assert.ts";
import type { Context } from "./context.ts";
import type { Slot } from "./ids.ts";

interface QueuedProposal {
  readonly proposalId: number;
  readonly commands: readonly Uint8Array[];
}

/** A leader's proposals that are not chosen yet. Their size is bounded (rule 26, bounded work). */
export class Backlog {
  readonly #context: Context;
  /** Proposals that wait for a transfer or a configuration change to finish. */
  readonly #queued: QueuedProposal[] = [];
  #queuedBytes = 0;
  readonly #unchosenSizes: { slot: Slot; bytes: number }[] = [];
  #unchosenBytes = 0;
  /** Since when the oldest proposed slot has been the next one to be chosen. */
  #waitingSinceMs = 0;
  #stalled = false;

  constructor(context: Context) {
    this.#context = context;
  }

  get unchosenBytes(): number {
    return this.#unchosenBytes;
  }

  /**
   * How many bytes of commands can still be proposed. There is no limit while nothing is waiting, so even the largest
   * proposal succeeds eventually.
   */
  get roomBytes(): number {
    const pending = this.#unchosenBytes + this.#queuedBytes;
    return pending === 0 ? Infinity : Math.max(0, this.#context.limits.maxUnchosenBytes - pending);
  }

  /** Queues a proposal, or fails it as busy. */
  queue(proposalId: number, commands: readonly Uint8Array[]): void {
    const bytes = commands.reduce((sum, command) => sum + command.length, 0);
    if (bytes > this.roomBytes) return this.#context.outbox.failProposal(proposalId, "busy");
    this.#queued.push({ proposalId, commands });
    this.#queuedBytes += bytes;
  }

  takeQueued(): QueuedProposal[] {
    this.#queuedBytes = 0;
    return this.#queued.splice(0);
  }

  noteProposed(slot: Slot, bytes: number): void {
    if (this.#unchosenSizes.length === 0) this.#waitingSinceMs = this.#context.nowMs;
    this.#unchosenSizes.push({ slot, bytes });
    this.#unchosenBytes += bytes;
  }

  dropChosen(): void {
    let done = 0;
    for (const { slot, bytes } of this.#unchosenSizes) {
      if (slot > this.#context.log.chosenThrough) break;
      this.#unchosenBytes -= bytes;
      done += 1;
    }
    if (done === 0) return;
    this.#unchosenSizes.splice(0, done);
    this.#waitingSinceMs = this.#context.nowMs;
    this.#stalled = false;
    assert(this.#unchosenSizes.length > 0 || this.#unchosenBytes === 0, "no bytes wait when no slot does");
  }

  /** Whether the oldest unchosen proposal had waited much longer than a vote takes, as of the last `checkStall`. */
  get stalled(): boolean {
    return this.#stalled;
  }

  /**
   * Sets `stalled` if the oldest proposal has waited too long to be chosen. If the stall lasts, the followers notice it
   * too and replace the leader: see `ChosenStall`.
   */
  checkStall(): void {
    const { nowMs, timings, timeouts } = this.#context;
    const waitedMs = nowMs - this.#waitingSinceMs;
    this.#stalled =
      this.#unchosenSizes.length > 0 &&
      waitedMs >= 2 * timings.heartbeatMs &&
      waitedMs >= Math.min(2 * timeouts.slowestVoteMs, timeouts.chosenStallMs / 2);
  }
}
