import { partialSort } from "../partial-sort.ts";
import { compareKeys, isOneKey, isToTheEnd, keyAfter, type KeyRange } from "../key-range.ts";
import type { Steps } from "../steps.ts";

/** A key range whose bounds are positions in a sorted list of keys, so that comparing is cheap for long keys too. */
export interface Span {
  from: number;
  to: number;
}

interface Bound {
  readonly key: Uint8Array;
  readonly span: Span;
  readonly side: keyof Span;
}

/** Converts key ranges to `Span`s, for cheap overlap tests. Spans from different calls cannot be compared. */
export function* spansOf(ranges: readonly KeyRange[]): Steps<Span[]> {
  const [starts, ends]: [Bound[], Bound[]] = [[], []];
  for (const range of ranges) {
    const span = { from: 0, to: 2 * ranges.length };
    starts.push({ key: range.start, span, side: "from" });
    if (!isToTheEnd(range)) ends.push({ key: isOneKey(range) ? keyAfter(range.start) : range.end, span, side: "to" });
    yield;
  }
  // List the ends before the starts. The sort is stable, so ranges such as [a, b) and [b, c) do not overlap.
  const sorted = yield* partialSort(
    [...ends, ...starts],
    Infinity,
    (a, b) => compareKeys(a.key, b.key),
    ({ key }) => 1 + (key.length >> 4),
  );
  sorted.forEach(({ span, side }, rank) => (span[side] = rank));
  return starts.map(({ span }) => span);
}

export function overlap(a: Span, b: Span): boolean {
  return Math.max(a.from, b.from) < Math.min(a.to, b.to);
}
