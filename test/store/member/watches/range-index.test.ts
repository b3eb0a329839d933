import * as fc from "fast-check";
import { expect, test } from "vitest";
import { RangeIndex } from "../../../../src/store/member/watches/range-index.ts";
import { includesKey, type KeyRange, keysWithPrefix, ONE_KEY, TO_THE_END } from "../../../../src/store/key-range.ts";

const key = fc.uint8Array({ minLength: 1, maxLength: 3, max: 3 });
const range = fc.oneof(
  key.map((start): KeyRange => ({ start, end: ONE_KEY })),
  key.map((start): KeyRange => ({ start, end: TO_THE_END })),
  key.map((prefix): KeyRange => keysWithPrefix(prefix)),
  fc.tuple(key, key).map(([start, end]): KeyRange => ({ start, end })),
);

test("it finds exactly the ranges that contain a key, even after some were removed", async () => {
  const steps = fc.array(fc.tuple(range, fc.boolean()), { maxLength: 60 });
  await fc.assert(
    fc.property(
      steps,
      fc.array(key, { minLength: 5 }),
      fc.iterator(fc.double({ min: 0, max: 0.99 })),
      (all, keys, random) => {
        const index = new RangeIndex<KeyRange>(() => random.next().value as number);
        for (const [one] of all) index.add(one);
        for (const [one, stays] of all) if (!stays) index.delete(one);
        const left = all.filter(([, stays]) => stays).map(([one]) => one);
        for (const one of keys) {
          expect(new Set(index.containing(one))).toEqual(new Set(left.filter((range) => includesKey(range, one))));
        }
      },
    ),
  );
});
