import type { LeaseId } from "../records.ts";

interface End {
  readonly id: LeaseId;
  readonly endsAtMs: number;
}

/** Leases by expiry time, earliest first: a binary heap. */
export class EndQueue {
  readonly #heap: End[] = [];

  get size(): number {
    return this.#heap.length;
  }

  /** The earliest end; Infinity if there is none. */
  get nextMs(): number {
    return this.#heap[0]?.endsAtMs ?? Infinity;
  }

  add(id: LeaseId, endsAtMs: number): void {
    const heap = this.#heap;
    let at = heap.length;
    while (at > 0) {
      const parent = (at - 1) >> 1;
      if ((heap[parent] as End).endsAtMs <= endsAtMs) break;
      heap[at] = heap[parent] as End;
      at = parent;
    }
    heap[at] = { id, endsAtMs };
  }

  /** Removes the earliest end. There must be one. */
  take(): LeaseId {
    const heap = this.#heap;
    const first = heap[0] as End;
    const last = heap.pop() as End;
    if (heap.length > 0) this.#sink(last);
    return first.id;
  }

  /** Puts `end` in the place of the first one, then moves it down until no earlier one is below it. */
  #sink(end: End): void {
    const heap = this.#heap;
    let at = 0;
    for (;;) {
      let child = 2 * at + 1;
      if (child >= heap.length) break;
      if (child + 1 < heap.length && (heap[child + 1] as End).endsAtMs < (heap[child] as End).endsAtMs) child += 1;
      if ((heap[child] as End).endsAtMs >= end.endsAtMs) break;
      heap[at] = heap[child] as End;
      at = child;
    }
    heap[at] = end;
  }
}
