import type { Context } from "./context.ts";

/** A disk that responded within this time needs no probe. */
const QUIET_MS = 500;

/**
 * Detects when this member's disk no longer responds (rule 9, stalled disk): records are waiting, and none became
 * durable for `diskStallMs`. An idle leader writes a probe periodically; otherwise a dead disk would go unnoticed until
 * the next write.
 *
 * `#durable <= #recordedThrough`
 */
export class DiskStall {
  readonly #context: Context;
  #durable = 0;
  #progressAtMs = 0;
  #recordedAtMs = 0;
  #recordedThrough = 0;

  constructor(context: Context) {
    this.#context = context;
  }

  markDurable(record: number): void {
    this.#durable = record;
    this.#progressAtMs = this.#context.nowMs;
  }

  /** Notes new records, if there are any. Call this before the caller takes them. */
  noteRecords(): void {
    const { outbox, nowMs } = this.#context;
    if (outbox.lastRecord === this.#recordedThrough) return;
    if (this.#durable === this.#recordedThrough) this.#progressAtMs = nowMs;
    this.#recordedThrough = outbox.lastRecord;
    this.#recordedAtMs = nowMs;
  }

  /** For how many milliseconds records have waited without any progress. 0: none waits. */
  get waitMs(): number {
    return this.#durable < this.#recordedThrough ? this.#context.nowMs - this.#progressAtMs : 0;
  }

  isStalled(): boolean {
    const { nowMs, timeouts } = this.#context;
    return this.#durable < this.#recordedThrough && nowMs - this.#progressAtMs >= timeouts.diskStallMs;
  }

  /** Whether `record` is not durable yet, on a disk that still responds. */
  isSyncing(record: number): boolean {
    return this.#durable < record && !this.isStalled();
  }

  /** The earliest time at which the disk could be considered stalled or a probe is due. */
  get quietUntilMs(): number {
    const { diskStallMs } = this.#context.timeouts;
    const stalledAtMs = this.#durable < this.#recordedThrough ? this.#progressAtMs + diskStallMs : Infinity;
    return Math.min(stalledAtMs, this.#recordedAtMs + diskStallMs / 2);
  }

  /** Writes a probe unless a record is waiting, or became durable a moment ago. */
  probeIfQuiet(): void {
    const { outbox, nowMs } = this.#context;
    if (this.#durable === outbox.lastRecord && nowMs - this.#progressAtMs >= QUIET_MS) outbox.record({ type: "probe" });
  }

  /** Writes a probe if nothing was recorded for half of `diskStallMs`. */
  probeIfIdle(): void {
    const { outbox, nowMs, timeouts } = this.#context;
    if (nowMs - this.#recordedAtMs >= timeouts.diskStallMs / 2) outbox.record({ type: "probe" });
  }
}
