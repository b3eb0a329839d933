import * as fc from "fast-check";
import { expect, test } from "vitest";
import { eachOf } from "../../src/client/watches/each-change.ts";

test("it yields each item once and in order, however many are asked for at once", async () => {
  const lists = fc.array(fc.array(fc.nat(), { maxLength: 4 }));
  await fc.assert(
    fc.property(lists, fc.integer({ min: 1, max: 4 }), async (all, atOnce) => {
      async function* generate(): AsyncGenerator<readonly number[], void> {
        yield* all;
      }
      const iterator = eachOf(generate());
      const items = all.flat();
      const results = [];
      while (results.length <= items.length)
        results.push(...(await Promise.all(Array.from({ length: atOnce }, () => iterator.next()))));
      expect(results.filter(({ done }) => done !== true).map(({ value }) => value)).toEqual(items);
      expect(results.slice(items.length).every(({ done }) => done)).toBe(true);
    }),
  );
});

test("it passes on an error, and tells the lists when nobody reads any more", async () => {
  const events: string[] = [];
  async function* generate(fails: boolean): AsyncGenerator<readonly number[], void> {
    try {
      yield [1, 2];
      if (fails) throw new Error("lost");
    } finally {
      events.push("ended");
    }
  }
  const failing = eachOf(generate(true));
  expect([await failing.next(), await failing.next()].map(({ value }) => value)).toEqual([1, 2]);
  await expect(failing.next()).rejects.toThrow("lost");
  const left = eachOf(generate(false));
  await left.next();
  await left.return?.();
  expect(await left.next()).toEqual({ value: undefined, done: true });
  expect(events).toEqual(["ended", "ended"]);
});
