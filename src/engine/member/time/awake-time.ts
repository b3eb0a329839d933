/**
 * Measures how long this process was awake: a step longer than `maxStepMs` counts as `maxStepMs`.
 *
 * After a pause of the process or a long turn of the event loop, the leader's heartbeats may still be waiting to be
 * read. The paused time must not count toward the election timeout.
 */
export class AwakeTime {
  readonly #maxStepMs: number;
  #lastMs: number;
  #awakeMs = 0;

  constructor(nowMs: number, maxStepMs: number) {
    this.#lastMs = nowMs;
    this.#maxStepMs = maxStepMs;
  }

  get awakeMs(): number {
    return this.#awakeMs;
  }

  /** The time of the last call to `advance`. */
  get lastMs(): number {
    return this.#lastMs;
  }

  /** Returns the awake time, which never decreases. */
  advance(nowMs: number): number {
    // A late tick must not turn the clock back, or the time after it would count twice.
    if (nowMs <= this.#lastMs) return this.#awakeMs;
    this.#awakeMs += Math.min(nowMs - this.#lastMs, this.#maxStepMs);
    this.#lastMs = nowMs;
    return this.#awakeMs;
  }
}
