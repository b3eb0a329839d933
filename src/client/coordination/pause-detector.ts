import type { Clock } from "../../base/time/clock.ts";

/** How often to check the clocks for a pause of the process. */
const TICK_MS = 250;
/** A tick that is this late means that the process did not run, or was too busy to notice anything. */
const LATE_MS = 1_000;
/**
 * The monotonic clock stands still while the machine sleeps, and the wall clock does not. A difference of this size
 * means that the machine slept or that the wall clock was set. The two look the same.
 */
const DIFFERENCE_MS = 100;

/**
 * Notices that this process was paused: stopped by a signal, starved, or suspended along with its machine. Time limits
 * that were computed before a pause can be wrong. A pause of a virtual machine that stops both clocks goes unnoticed.
 */
export class PauseDetector {
  readonly #clock: Clock;
  readonly #listeners = new Set<() => void>();
  #cancelTick: () => void = () => {};
  #lastMs = 0;
  #lastWallMs = 0;
  #count = 0;
  #endMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The number of pauses so far. Call `nowMs` first, because it detects new pauses. */
  get count(): number {
    return this.#count;
  }

  /** The monotonic time at which the end of the last pause was noticed. */
  get endMs(): number {
    return this.#endMs;
  }

  /** The monotonic time. Checks for a pause since the last reading, and notifies the listeners at once. */
  nowMs(): number {
    const nowMs = this.#clock.nowMs();
    if (this.#listeners.size === 0) return nowMs;
    const wallMs = this.#clock.wallMs();
    const stepMs = nowMs - this.#lastMs;
    const differenceMs = Math.abs(wallMs - this.#lastWallMs - stepMs);
    this.#lastMs = nowMs;
    this.#lastWallMs = wallMs;
    if (stepMs > TICK_MS + LATE_MS || differenceMs > DIFFERENCE_MS) {
      this.#count += 1;
      this.#endMs = nowMs;
      for (const listener of [...this.#listeners]) listener();
    }
    return nowMs;
  }

  /** Calls `onPause` after each pause, until the returned function is called. */
  listen(onPause: () => void): () => void {
    if (this.#listeners.size === 0) {
      this.#lastMs = this.#clock.nowMs();
      this.#lastWallMs = this.#clock.wallMs();
      this.#cancelTick = this.#clock.schedule(TICK_MS, () => this.#tick());
    }
    this.#listeners.add(onPause);
    return () => {
      this.#listeners.delete(onPause);
      if (this.#listeners.size === 0) this.#cancelTick();
    };
  }

  #tick(): void {
    this.#cancelTick = this.#clock.schedule(TICK_MS, () => this.#tick());
    this.nowMs();
  }
}
