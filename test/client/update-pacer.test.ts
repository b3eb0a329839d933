import { expect, it } from "vitest";
import { systemClock } from "../../src/base/system/system-clock.ts";
import { UpdatePacer } from "../../src/client/values/update-pacer.ts";

/** The revisions of an update that replaced the write of another client. */
const AFTER_ANOTHER = { read: 1, written: 2 };

it("pauses only after several conflicts, only for that key, and less after each quiet update", () => {
  const pacer = new UpdatePacer();
  pacer.succeeded("a", 1, 0, 400, AFTER_ANOTHER);
  expect(pacer.waitMs("a", 400, 0)).toBe(0);
  pacer.succeeded("a", 4, 400, 800, AFTER_ANOTHER);
  expect([pacer.waitMs("a", 800, 0), pacer.waitMs("a", 950, 0), pacer.waitMs("b", 800, 0)]).toEqual([200, 50, 0]);
  const waits = Array.from(
    { length: 20 },
    () => (pacer.succeeded("a", 0, 800, 800, AFTER_ANOTHER), pacer.waitMs("a", 800, 0)),
  );
  expect([waits[0]?.toFixed(), waits.at(-1)]).toEqual(["151", 0]);
});

it("a further update ends the pause, and goes second", async () => {
  const [pacer, order, { signal }] = [new UpdatePacer(), [] as number[], new AbortController()];
  const stopped = { ...systemClock, nowMs: () => 400, schedule: () => () => {} };
  pacer.succeeded("a", 4, 0, 400, AFTER_ANOTHER);
  const update = (call: number) => pacer.pause("a", 1_000, stopped, signal).then(() => order.push(call));
  const first = update(1);
  await new Promise(setImmediate);
  expect(order).toEqual([]);
  await Promise.all([first, update(2), update(3)]);
  expect(order).toEqual([1, 2, 3]);
});

it("has a longest pause, and forgets it after a rest", () => {
  const pacer = new UpdatePacer();
  pacer.succeeded("a", 50, 0, 60_000, AFTER_ANOTHER);
  expect(pacer.waitMs("a", 60_000, 0)).toBe(2_500);
  pacer.succeeded("a", 0, 70_000, 70_001, AFTER_ANOTHER);
  expect(pacer.waitMs("a", 70_001, 0)).toBe(0);
});

it("stops pausing once nobody else has written the key", () => {
  const pacer = new UpdatePacer();
  pacer.succeeded("a", 4, 0, 400, { read: 1, written: 2 });
  pacer.succeeded("a", 0, 600, 610, { read: 2, written: 3 });
  expect(pacer.waitMs("a", 610, 0)).toBe(0);
});
