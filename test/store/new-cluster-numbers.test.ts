import { expect, test } from "vitest";
import { continueAfter } from "../../src/engine/state/new-cluster-numbers.ts";
import { RecentEvents } from "../../src/server/service/recent-events.ts";
import { Machine } from "./helpers.ts";

const DAY_MS = 86_400_000;

test.each(["1970-01-01", "2020-06-01", "2027-01-01", "2056-09-01"])(
  "a client that keeps 14 digits can use every number that starts from a clock at %s",
  (date) => {
    const nowMs = Date.parse(date) + 123;
    const machine = new Machine();
    machine.state.beginNewCluster(nowMs);
    const event = new RecentEvents("a", () => nowMs).publish("elected");
    for (const number of [machine.state.revision, machine.openSession(), event.id]) expect(number).toBeLessThan(1e14);
  },
);

test("daily restores for decades stay above a lost cluster with almost 100,000 writes a second, and below 10^14", () => {
  let [saved, lost] = [1, 1];
  for (let nowMs = Date.UTC(2027, 0); nowMs < Date.UTC(2056, 0); nowMs += DAY_MS) {
    saved = continueAfter(saved, nowMs);
    expect(saved).toBeGreaterThan(lost);
    lost = saved + 99_999 * 86_400;
  }
  expect(lost).toBeLessThan(1e14);
});

test.each([
  ["an import of huge revisions", 2 ** 52, Date.UTC(2027, 0)],
  ["a clock that was far ahead", continueAfter(1, Date.UTC(2090, 0)), Date.UTC(2027, 0)],
  ["a clock that was reset", continueAfter(1, Date.UTC(2027, 0)), 5_000],
  ["the end of the 14 digits", continueAfter(1, Date.UTC(2056, 0)), Date.UTC(2060, 0)],
])("numbers still grow after %s", (_, last, nowMs) => {
  const next = continueAfter(last, nowMs);
  expect(next).toBeGreaterThan(last + 1e12);
  expect(next).toSatisfy(Number.isSafeInteger);
  expect(continueAfter(last, nowMs + 1_000)).toBeGreaterThan(next);
});
