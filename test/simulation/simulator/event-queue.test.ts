import * as fc from "fast-check";
import { expect, it } from "vitest";
import { EventQueue } from "../../../src/simulation/simulator/event-queue.ts";

it("returns events by time, and in insertion order within one moment", async () => {
  await fc.assert(
    fc.property(fc.array(fc.nat({ max: 20 }), { maxLength: 200, size: "max" }), (times) => {
      const queue = new EventQueue();
      const taken: [number, number][] = [];
      times.forEach((atMs, index) => queue.add(atMs, () => taken.push([atMs, index])));
      const expected = times
        .map((atMs, index): [number, number] => [atMs, index])
        .sort(([a, i], [b, j]) => a - b || i - j);
      while (queue.size > 0) {
        expect(queue.nextMs).toBe(expected[taken.length]?.[0]);
        queue.take()();
      }
      expect(taken).toEqual(expected);
      expect(queue.nextMs).toBe(Infinity);
    }),
  );
});
