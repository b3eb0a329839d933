import type { LeaseId } from "../records.ts";

interface End {
  readonly id: LeaseId;
  readonly endsAtMs: number;
}

/** Leases by expiry time, earliest first: a binary heap. */
export class ExpiryQueue {
  readonly #heap: End[] = [];

  get size(): number {
    return this.#heap.length;
  }

  /** The earliest expiry time; Infinity if the queue is empty. */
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

  /** Removes the entry that expires first. The queue must not be empty. */
  take(): LeaseId {
    const heap = this.#heap;
    const first = heap[0] as End;
    const last = heap.pop() as End;
    if (heap.length > 0) this.#sink(last);
    return first.id;
  }

  /** Replaces the root with `end` and sifts it down. */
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
