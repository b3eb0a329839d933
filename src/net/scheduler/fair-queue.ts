import { Heap } from "../../base/heap.ts";

/** Something that competes for time. */
export interface Competitor {
  /** The time that it has used, on the virtual clock of its queue, in milliseconds. */
  usedMs: number;
}

/**
 * A competitor that was idle starts up to this long before the queue's virtual clock. That is more than a time slice,
 * so that this competitor runs before those that are already waiting.
 */
const HEAD_START_MS = 1;

/**
 * Start-time fair queuing: the competitor that has used the least time goes next. One that was idle starts just before
 * the queue's virtual clock, so it is at the front, but cannot save up time.
 */
export class FairQueue<T extends Competitor> {
  readonly #heap = new Heap<T>(({ usedMs }) => usedMs);
  #clockMs = 0;

  get size(): number {
    return this.#heap.size;
  }

  push(competitor: T): void {
    competitor.usedMs = Math.max(competitor.usedMs, this.#clockMs - HEAD_START_MS);
    this.#heap.add(competitor);
  }

  /** Takes out the next competitor. The queue must not be empty. Call `charge` after the competitor has run. */
  pop(): T {
    const first = this.#heap.take();
    this.#clockMs = Math.max(this.#clockMs, first.usedMs);
    return first;
  }

  /** Counts the time for which a competitor ran, and puts it back if it `hasMore` to do. */
  charge(competitor: T, ms: number, hasMore: boolean): void {
    competitor.usedMs += ms;
    // Advance the clock here too. New competitors start just before it, so if it stood still, an endless series of them
    // would starve every competitor that has already run.
    this.#clockMs += ms / (this.#heap.size + 1);
    if (hasMore) this.#heap.add(competitor);
  }
}
