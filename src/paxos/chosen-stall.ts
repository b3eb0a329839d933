import type { Acceptor } from "./acceptor.ts";
import { type Ballot, ZERO_BALLOT } from "./ballot.ts";
import type { Context } from "./context.ts";
import type { Slot } from "./ids.ts";
import type { Learner } from "./learner.ts";

/**
 * Detects when the values that this member accepted are not being chosen (rule 8, quorum-connected leader; rule 9,
 * stalled disk).
 *
 * Heartbeats do not wait for disks, so a leader can be in contact with voters whose disks are stalled. If it needs one
 * of them for its quorum, nothing is chosen. Another member, connected to other voters, may do better.
 */
export class ChosenStall {
  readonly #context: Context;
  readonly #acceptor: Acceptor;
  readonly #learner: Learner;
  /** The highest slot known to be chosen at the last update. */
  #chosenThrough = 0 as Slot;
  /** The promised ballot at the last `update`. A change resets the timer, so a new leader inherits no stall. */
  #ballot: Ballot = ZERO_BALLOT;
  /** When an accepted slot began to wait without any progress; null if none is waiting. */
  #waitingSinceMs: number | null = null;

  constructor(context: Context, acceptor: Acceptor, learner: Learner) {
    this.#context = context;
    this.#acceptor = acceptor;
    this.#learner = learner;
  }

  /** Call this after each group of inputs. */
  update(): void {
    const { acceptedThrough, promised } = this.#acceptor;
    const { knownChosenThrough } = this.#learner.catchUp;
    if (acceptedThrough <= knownChosenThrough) this.#waitingSinceMs = null;
    else if (this.#waitingSinceMs === null || knownChosenThrough > this.#chosenThrough || promised !== this.#ballot)
      this.#waitingSinceMs = this.#context.nowMs;
    this.#chosenThrough = knownChosenThrough;
    this.#ballot = promised;
  }

  /** For how many milliseconds accepted slots have waited without any progress, as of the last update. */
  get waitMs(): number {
    return this.#waitingSinceMs === null ? 0 : this.#context.nowMs - this.#waitingSinceMs;
  }

  /** Whether an accepted slot has been waiting for `chosenStallMs` without any progress. */
  isStalled(): boolean {
    this.update();
    const { nowMs, timings, timeouts } = this.#context;
    const waitedMs = nowMs - (this.#waitingSinceMs ?? nowMs);
    // `diskStallMs` is a lower bound of `chosenStallMs`. Test it first, because it is cheap and this runs for every
    // accept.
    return waitedMs >= timings.diskStallMs && waitedMs >= timeouts.chosenStallMs;
  }
}
