/** Something that competes for time. */
export interface Competitor {
  /** The time that it has used, on the virtual clock of its queue, in milliseconds. */
  usedMs: number;
}

/** More than one turn, so that a newcomer goes before those that have not had their turn in this round. */
const HEAD_START_MS = 1;

/**
 * Start-time fair queuing: the competitor that has used the least time goes next. One that was idle starts just before
 * the queue's virtual clock, so it is at the front, but cannot save up time. It is a binary heap.
 */
export class FairQueue<T extends Competitor> {
  readonly #heap: T[] = [];
  #clockMs = 0;

  get size(): number {
    return this.#heap.length;
  }

  push(competitor: T): void {
    competitor.usedMs = Math.max(competitor.usedMs, this.#clockMs - HEAD_START_MS);
    this.#insert(competitor);
  }

  /** Takes out the next competitor. The queue must not be empty. Call `charge` after its turn. */
  pop(): T {
    const heap = this.#heap;
    const [first, last] = [heap[0] as T, heap.pop() as T];
    this.#clockMs = Math.max(this.#clockMs, first.usedMs);
    if (heap.length === 0) return first;
    let at = 0;
    for (let child = 1; child < heap.length; at = child, child = 2 * at + 1) {
      if ((heap[child + 1]?.usedMs ?? Infinity) < (heap[child] as T).usedMs) child += 1;
      if (last.usedMs <= (heap[child] as T).usedMs) break;
      heap[at] = heap[child] as T;
    }
    heap[at] = last;
    return first;
  }

  /** Counts a turn, and puts the competitor back if it `hasMore` to do. */
  charge(competitor: T, ms: number, hasMore: boolean): void {
    competitor.usedMs += ms;
    // Without this, an endless row of newcomers would stop the clock, and starve everybody who has had a turn.
    this.#clockMs += ms / (this.#heap.length + 1);
    if (hasMore) this.#insert(competitor);
  }

  #insert(competitor: T): void {
    const heap = this.#heap;
    let at = heap.length;
    for (let parent = (at - 1) >> 1; at > 0; at = parent, parent = (at - 1) >> 1) {
      if ((heap[parent] as T).usedMs <= competitor.usedMs) break;
      heap[at] = heap[parent] as T;
    }
    heap[at] = competitor;
  }
}
