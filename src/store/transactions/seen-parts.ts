import { partialSort } from "../partial-sort.ts";
import { ALL_KEYS, compareKeys, isOneKey, isToTheEnd, keyAfter, type KeyRange } from "../key-range.ts";
import type { Steps } from "../steps.ts";

export interface SeenPart extends KeyRange {
  readonly revision: number;
}

/** A transaction's changes in the range of one of its steps. */
export interface Changes {
  /** The ranges of the earlier steps that wrote. Each overlaps the step's range. */
  readonly earlier: readonly KeyRange[];
  /** Whether the step itself or a later one wrote a key in the step's range. */
  readonly later: boolean;
}

/**
 * Splits the range of a transaction's step into parts, in key order, each with the revision that holds what the step
 * saw. `after` is the transaction's revision.
 *
 * No revision has the state between two steps, but a transaction changes each key at most once. So the keys that
 * earlier steps wrote are read at `after`, and all others at `after - 1`.
 */
export function* seenParts({ start, end }: KeyRange, { earlier, later }: Changes, after: number): Steps<SeenPart[]> {
  if (earlier.length === 0 && later) return [{ start, end, revision: after - 1 }];
  if (!later || isOneKey({ start, end })) return [{ start, end, revision: after }];
  const parts: SeenPart[] = [];
  let next: Uint8Array | null = start.length === 0 ? ALL_KEYS.start : start;
  /** Adds the part from `next` up to `key`, to be read at `revision`. A null `key` means the end of the range. */
  const advanceTo = (key: Uint8Array | null, revision: number): void => {
    if (next === null || (key !== null && compareKeys(key, next) <= 0)) return;
    const isLast = key === null || (!isToTheEnd({ start, end }) && compareKeys(key, end) >= 0);
    parts.push({ start: next, end: isLast ? end : key, revision });
    next = isLast ? null : key;
  };
  const costOf = (range: KeyRange): number => 1 + (range.start.length >> 4);
  for (const changed of yield* partialSort(earlier, Infinity, (a, b) => compareKeys(a.start, b.start), costOf)) {
    advanceTo(changed.start, after - 1);
    if (isOneKey(changed)) advanceTo(keyAfter(changed.start), after);
    else advanceTo(isToTheEnd(changed) ? null : changed.end, after);
    yield;
  }
  advanceTo(null, after - 1);
  return parts;
}
