import { bound } from "../base/codec/bound.ts";
import type { Steps } from "./steps.ts";

/** The total cost of the comparisons in one step. */
const COST_PER_STEP = bound("costPerStep", 8_192);

/**
 * The first `limit` items in the order of `compare`. It is a merge sort, so ties keep their order. `costOf` bounds the
 * cost of comparing an item with any other, where comparing two numbers costs 1.
 */
export function* partialSort<T>(
  items: readonly T[],
  limit: number,
  compare: (left: T, right: T) => number,
  costOf: (item: T) => number,
): Steps<T[]> {
  let [from, to] = [items.slice(), items.slice()];
  let cost = 0;
  for (let width = 1; width < items.length; width *= 2) {
    for (let start = 0; start < items.length; start += 2 * width) {
      // Only the first `limit` items of each run are sorted, because the others cannot be part of the result.
      const length = Math.min(width, limit);
      const leftEnd = Math.min(start + length, items.length);
      const rightEnd = Math.min(start + width + length, items.length);
      let [left, right] = [start, start + width];
      for (let at = start; at - start < limit && (left < leftEnd || right < rightEnd); at++) {
        const takesLeft = right >= rightEnd || (left < leftEnd && compare(from[left] as T, from[right] as T) <= 0);
        const item = from[takesLeft ? left++ : right++] as T;
        to[at] = item;
        cost += costOf(item);
        if (cost < COST_PER_STEP.value) continue;
        cost = 0;
        yield;
      }
    }
    [from, to] = [to, from];
  }
  return from.slice(0, limit);
}
