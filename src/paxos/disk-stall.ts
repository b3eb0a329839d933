import { assert } from "../base/codec/assert.ts";
import type { Context } from "./context.ts";

/** A disk that has been idle for this long gets a probe write, so that a hung disk is detected within 10 s. */
export const PROBE_MS = 3_000;

/**
 * Detects when this member's disk no longer responds (rule 9, stalled disk): records are waiting, and none became
 * durable for `diskStallMs`. An idle member writes a probe periodically; otherwise a dead disk would go unnoticed until
 * the next write.
 */
export class DiskStall {
  readonly #context: Context;
  #durable = 0;
  #progressAtMs = 0;
  #recordedThrough = 0;

  constructor(context: Context) {
    this.#context = context;
  }

  markDurable(record: number): void {
    assert(record <= this.#recordedThrough, "only a record that was handed out becomes durable");
    this.#durable = record;
    this.#progressAtMs = this.#context.nowMs;
  }

  /**
   * Starts the stall timer if there are new WAL records and none was waiting before. Call it before the records are
   * handed to the disk.
   */
  noteRecords(): void {
    const { outbox, nowMs } = this.#context;
    if (outbox.lastRecord === this.#recordedThrough) return;
    if (this.#durable === this.#recordedThrough) this.#progressAtMs = nowMs;
    this.#recordedThrough = outbox.lastRecord;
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

  /** The earliest time at which the disk could be considered stalled. */
  get quietUntilMs(): number {
    return this.#durable < this.#recordedThrough ? this.#progressAtMs + this.#context.timeouts.diskStallMs : Infinity;
  }

  /** When the disk needs a probe. It needs none while a record is waiting. */
  get probeAtMs(): number {
    return this.#durable === this.#context.outbox.lastRecord ? this.#progressAtMs + PROBE_MS : Infinity;
  }
}
