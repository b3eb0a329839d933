/** The gauge shows a pause for this long, so that every Prometheus with a usual scrape interval sees it. */
const SHOWN_SECONDS = 30;
/** A write that arrives this soon after a failed one counts as a retry, so both belong to the same write pause. */
const RETRY_MS = 2_000;

/** Measures for how long the clients of one member tried to write, while none of their writes succeeded. */
export class WritePause {
  #open = 0;
  #sinceMs = 0;
  #failedAtMs = -Infinity;
  /** The longest pause of each recent second. */
  readonly #peaks = Array.from({ length: SHOWN_SECONDS + 1 }, () => ({ second: -Infinity, ms: 0 }));

  began(nowMs: number): void {
    if (this.#open === 0 && nowMs - this.#failedAtMs > RETRY_MS) this.#sinceMs = nowMs;
    this.#open += 1;
  }

  ended(nowMs: number, succeeded: boolean): void {
    const second = Math.floor(nowMs / 1_000);
    const peak = this.#peaks[second % this.#peaks.length] as { second: number; ms: number };
    peak.ms = Math.max(nowMs - this.#sinceMs, peak.second === second ? peak.ms : 0);
    peak.second = second;
    this.#open -= 1;
    this.#failedAtMs = succeeded ? -Infinity : nowMs;
    if (succeeded) this.#sinceMs = nowMs;
  }

  /** The longest recent pause, including one that has not ended. */
  longestMs(nowMs: number): number {
    const recent = this.#peaks.filter(({ second }) => Math.floor(nowMs / 1_000) - second <= SHOWN_SECONDS);
    return Math.max(this.#open > 0 ? nowMs - this.#sinceMs : 0, ...recent.map(({ ms }) => ms));
  }
}
