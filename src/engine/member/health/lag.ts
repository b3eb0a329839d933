/**
 * Measures how far a member's state is behind the cluster's, in time. A count of slots says little: a slot can hold one
 * byte or several MiB, and a busy cluster fills thousands in a second.
 *
 * The member takes the highest slot that it knows to be chosen as its target, and measures how long it takes to apply
 * that slot. A linearizable read would wait just as long. Then it takes the next target.
 */
export class Lag {
  /** The slot to reach; null while everything that is known to be chosen is applied. */
  #target: number | null = null;
  #sinceMs = 0;
  /**
   * The last measured lag: how long it took to apply up to the previous `#target`. Infinity before the first
   * measurement, because the state can be hours old.
   */
  #tookMs = Infinity;

  /** Forgets the measured lag. Call this when the leader changes, because the member may have missed many entries. */
  reset(): void {
    this.#target = null;
    this.#tookMs = Infinity;
  }

  /** Updates the lag from the last applied and chosen slots. Call this after applying entries, if a leader is known. */
  update(applied: number, chosen: number, nowMs: number): void {
    if (applied >= chosen) {
      this.#target = null;
      this.#tookMs = 0;
    } else if (this.#target === null || applied >= this.#target) {
      if (this.#target !== null) this.#tookMs = nowMs - this.#sinceMs;
      this.#target = chosen;
      this.#sinceMs = nowMs;
    }
  }

  /** Whether the lag has been measured since the last `reset`. */
  get isKnown(): boolean {
    return this.#tookMs !== Infinity;
  }

  /** The lag in milliseconds; Infinity if it is not known. */
  ms(nowMs: number): number {
    return this.isKnown ? this.leastMs(nowMs) : Infinity;
  }

  /** A lower bound for the lag in milliseconds. Unlike `ms`, it is finite before the first measurement. */
  leastMs(nowMs: number): number {
    return Math.max(this.isKnown ? this.#tookMs : 0, this.#target === null ? 0 : nowMs - this.#sinceMs);
  }
}
