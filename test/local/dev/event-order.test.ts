import { readFileSync } from "node:fs";
import { expect, it, onTestFinished, vi } from "vitest";
import type { ServiceEvent } from "../../../src/api/service.ts";
import { describeEvent } from "../../../src/local/dev/dev-view.ts";
import { EventOrder } from "../../../src/local/dev/event-order.ts";

/** The events of three real members. n2 wins the first election. */
const EVENTS = readFileSync(new URL("../../page/elections.jsonl", import.meta.url), "utf8")
  .trim()
  .split("\n")
  .map((line) => JSON.parse(line) as ServiceEvent);

it.each(["n1", "n2", "n3"])("an election is told in order although %s timestamps its events late", (slow) => {
  const told: ServiceEvent[] = [];
  const order = new EventOrder((events) => told.push(...events));
  for (const event of EVENTS) order.add({ ...event, timeMs: event.timeMs + (event.memberName === slow ? 200 : 0) });
  order.flush();
  const verbs = told
    .map((each) => describeEvent(each)?.[1])
    .flatMap((text) => (text?.includes("1.6271") ? text.split(" ", 1) : []));
  expect([...new Set(verbs)].slice(0, 4)).toEqual(["campaigns", "promises", "receives", "wins"]);
  expect(told).toHaveLength(EVENTS.length);
  expect(told).toEqual(told.toSorted((a, b) => a.timeMs - b.timeMs));
});

it("of several wins at the same time, the highest ballot is told last", () => {
  const wins = EVENTS.filter(({ type }) => type === "electionWon");
  const told: ServiceEvent[] = [];
  const order = new EventOrder((events) => told.push(...events));
  for (const win of wins) order.add({ ...win, timeMs: 0 });
  order.flush();
  expect(told.map(describeEvent)).toEqual(wins.toSorted((a, b) => a.timeMs - b.timeMs).map(describeEvent));
});

it("events that keep coming stay together, but only for about a second", () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const batches: number[] = [];
  const order = new EventOrder((events) => batches.push(events.length));
  for (const event of EVENTS) {
    order.add(event);
    vi.advanceTimersByTime(50);
  }
  expect(batches).toEqual([21]);
});
