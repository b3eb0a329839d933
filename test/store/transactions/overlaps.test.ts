import { expect, test } from "vitest";
import { overlap, spansOf } from "../../../src/store/transactions/overlaps.ts";
import { includesKey } from "../../../src/store/key-range.ts";
import { bytesOf } from "../../../src/store/key.ts";
import { finish } from "../../../src/store/steps.ts";

test("two spans overlap exactly if their ranges have a key in common", () => {
  const keys = ["\0", "a", "a\0", "ab", "b", "c"].map((key) => bytesOf(key));
  const ranges = keys.flatMap((start) => [bytesOf(""), ...keys].map((end) => ({ start, end })));
  const spans = finish(spansOf(ranges));
  expect(spans.map((a) => spans.map((b) => overlap(a, b)))).toEqual(
    ranges.map((a) => ranges.map((b) => keys.some((key) => includesKey(a, key) && includesKey(b, key)))),
  );
});
