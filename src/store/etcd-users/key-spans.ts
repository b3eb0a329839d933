import type { KeyRange } from "../key-range.ts";
import { type ByteString, byteStringOf } from "../key.ts";
import type { Permission } from "./user-change.ts";

/** Sorts after every byte string. */
const AFTER_ALL_KEYS = "\u0100";

/** The exclusive upper bound of a range given in `KeyRange` notation. */
export function exclusiveEnd(start: ByteString, end: ByteString): string {
  if (end === "") return `${start}\0`;
  return end === "\0" ? AFTER_ALL_KEYS : end;
}

export function byStart(left: Permission, right: Permission): number {
  return left.start < right.start ? -1 : left.start > right.start ? 1 : 0;
}

/** The union of the key ranges of a set of permissions. Adjacent ranges are merged, so a request may span several. */
export class KeySpans {
  readonly #starts: ByteString[] = [];
  readonly #ends: string[] = [];

  constructor(permissions: readonly Permission[]) {
    for (const { start, end } of permissions.toSorted(byStart)) this.#append(start, exclusiveEnd(start, end));
  }

  #append(start: ByteString, end: string): void {
    const lastEnd = this.#ends.at(-1);
    if (lastEnd === undefined || start > lastEnd) {
      this.#starts.push(start);
      this.#ends.push(end);
    } else if (end > lastEnd) {
      this.#ends[this.#ends.length - 1] = end;
    }
  }

  get isEmpty(): boolean {
    return this.#starts.length === 0;
  }

  /** Whether every possible key of the range is covered. */
  covers(range: KeyRange): boolean {
    const start = byteStringOf(range.start);
    const end = this.endOfSpanAt(start);
    return end !== null && exclusiveEnd(start, byteStringOf(range.end)) <= end;
  }

  /** The exclusive end of the span that contains `key`, or null if none does. */
  endOfSpanAt(key: ByteString): string | null {
    let low = 0;
    let high = this.#starts.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#starts[middle] as ByteString) <= key) low = middle + 1;
      else high = middle;
    }
    const end = this.#ends[low - 1];
    return end !== undefined && key < end ? end : null;
  }
}
