import { partialSort } from "../../store/partial-sort.ts";
import { compareKeys, isOneKey, isToTheEnd, keyAfter, type KeyRange } from "../../store/key-range.ts";
import type { Steps } from "../../store/steps.ts";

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

/** The span of each range. Only the spans of one call can be compared. */
export function* spansOf(ranges: readonly KeyRange[]): Steps<Span[]> {
  const [starts, ends]: [Bound[], Bound[]] = [[], []];
  for (const range of ranges) {
    const span = { from: 0, to: 2 * ranges.length };
    starts.push({ key: range.start, span, side: "from" });
    if (!isToTheEnd(range)) ends.push({ key: isOneKey(range) ? keyAfter(range.start) : range.end, span, side: "to" });
    yield;
  }
  // Ties keep their order, so a range ends before another one starts at the same key.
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
