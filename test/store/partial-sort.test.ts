import * as fc from "fast-check";
import { expect, test } from "vitest";
import { partialSort } from "../../src/store/partial-sort.ts";
import { finish } from "../../src/store/steps.ts";

test("it returns what a stable sort returns, cut at the limit", async () => {
  const limits = fc.oneof(fc.nat(40), fc.constant(Infinity));
  await fc.assert(
    fc.property(fc.array(fc.nat(9), { maxLength: 100, size: "max" }), limits, (ranks, limit) => {
      const items = ranks.map((rank, index) => ({ rank, index }));
      const compare = (a: { rank: number }, b: { rank: number }): number => a.rank - b.rank;
      expect(finish(partialSort(items, limit, compare, () => 500))).toEqual(items.toSorted(compare).slice(0, limit));
    }),
    { numRuns: 500 },
  );
});

test.each([1, 1_000])("a step makes few comparisons that each cost %d", (cost) => {
  const items = Array.from({ length: 10_000 }, (_, index) => (index * 7_919) % 10_007);
  let spent = 0;
  const compare = (a: number, b: number): number => {
    spent += cost;
    return a - b;
  };
  const steps = partialSort(items, Infinity, compare, () => cost);
  let most = 0;
  for (; steps.next().done !== true; spent = 0) most = Math.max(most, spent);
  expect(Math.max(most, spent)).toBeLessThan(10_000);
});
