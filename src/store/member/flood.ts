/** Below this rate, snapshots are so rare that their size hardly costs time. It is 2 MiB a second. */
const FLOOD_BYTES_PER_MS = (2 * 1024 * 1024) / 1_000;
/** A flood outlasts a pause of at most this length, such as the wait for a snapshot. */
const MAX_PAUSE_MS = 30_000;

/** Measures how much history a fast, unbroken stream of writes has pushed out of memory. */
export class Flood {
  #bytes = 0;
  #untilMs = -Infinity;

  /** Returns 0 once the writes have slowed down. */
  bytesAt(nowMs: number): number {
    return nowMs < this.#untilMs ? this.#bytes : 0;
  }

  add(bytes: number, nowMs: number): void {
    this.#bytes = this.bytesAt(nowMs) + bytes;
    this.#untilMs = Math.min(Math.max(this.#untilMs, nowMs) + bytes / FLOOD_BYTES_PER_MS, nowMs + MAX_PAUSE_MS);
  }
}
