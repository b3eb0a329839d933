import { bound } from "../../../base/codec/bound.ts";

/** How many units of work to do before reading the clock again. One unit takes about a microsecond. */
const WORK_PER_CHECK = bound("watchWorkPerCheck", 32);

/** The time that one call may spend on watches (rule 26, bounded work). */
export class TimeLimit {
  readonly #clock: { nowMs(): number };
  readonly #untilMs: number;
  #unchecked = 0;
  #isUp = false;

  constructor(clock: { nowMs(): number }, budgetMs: number) {
    this.#clock = clock;
    this.#untilMs = clock.nowMs() + budgetMs;
  }

  /** Counts work that was done, and returns whether time is up. */
  isUpAfter(work: number): boolean {
    this.#unchecked += work;
    if (this.#unchecked >= WORK_PER_CHECK.value) {
      this.#unchecked = 0;
      this.#isUp = this.#clock.nowMs() >= this.#untilMs;
    }
    return this.#isUp;
  }
}
