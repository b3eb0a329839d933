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
  /** Whether the step itself or a later one wrote there. */
  readonly later: boolean;
}

/**
 * Says where the history has the records that a step saw, in key order. `after` is the transaction's revision.
 *
 * No revision has the state between two steps. But a transaction changes each key at most once. So the keys of earlier
 * steps already had their final state, and all others still had their first.
 */
export function* seenParts({ start, end }: KeyRange, { earlier, later }: Changes, after: number): Steps<SeenPart[]> {
  if (earlier.length === 0 && later) return [{ start, end, revision: after - 1 }];
  if (!later || isOneKey({ start, end })) return [{ start, end, revision: after }];
  const parts: SeenPart[] = [];
  let next: Uint8Array | null = start.length === 0 ? ALL_KEYS.start : start;
  /** Null stands for the end of all keys. */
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
