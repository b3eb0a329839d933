import type { Context } from "./context.ts";
import type { Slot } from "./ids.ts";

/**
 * Detects when a leader's disk responds, but cannot keep up with the disks of its followers (rule 9, stalled disk).
 * They choose every slot without it, so nothing slows the writes down, and its backlog keeps growing.
 */
export class DiskLag {
  readonly #context: Context;
  /** A slot that was chosen before it was durable here, and when that was; null if there is none. */
  #late: { readonly slot: Slot; readonly sinceMs: number } | null = null;

  constructor(context: Context) {
    this.#context = context;
  }

  /** `firstUnsynced` is the lowest slot that waits for the leader's disk; Infinity if none does. */
  update(firstUnsynced: number): void {
    const { log, nowMs } = this.#context;
    if (this.#late !== null && firstUnsynced <= this.#late.slot) return;
    this.#late = firstUnsynced <= log.chosenThrough ? { slot: log.chosenThrough, sinceMs: nowMs } : null;
  }

  /** The time from which the disk counts as too slow, unless it catches up first. */
  get deadlineMs(): number {
    return this.#late === null ? Infinity : this.#late.sinceMs + this.#context.timeouts.diskStallMs;
  }
}
