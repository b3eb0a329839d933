import { readFileSync } from "node:fs";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import type { ServiceEvent } from "../../src/api/service.ts";
import { liveEvent } from "../../src/local/dev/live-page.ts";
import { electionRows, withEvents } from "../../src/page/live/elections.ts";
import type { LiveEvent } from "../../src/page/live/live-state.ts";

/** From `GET /v1/events` of three real members whose leader was paused twice. One member's stream follows another's. */
const EVENTS = readFileSync(new URL("elections.jsonl", import.meta.url), "utf8")
  .trim()
  .split("\n")
  .map((line) => JSON.parse(line) as ServiceEvent);

function rowsAfter(arrivals: readonly ServiceEvent[]) {
  const events = arrivals.reduce<LiveEvent[]>((known, event) => withEvents(known, liveEvent(event)), []);
  return electionRows(events, ["n1", "n2", "n3"]);
}

it("the lanes end with the latest election, in which the paused member had no say", () => {
  const rows = rowsAfter(EVENTS).map(({ text, arrows }) =>
    [text, ...arrows.map(({ from, to }) => `${from}>${to}`)].join(" "),
  );
  expect(rows.slice(-4)).toMatchInlineSnapshot(`
    [
      "n2 asks to lead.",
      "n1 says yes. 2>1",
      "n2 hears from n1. 1>2",
      "n2 wins.",
    ]
  `);
});

it("the lanes tell the same story in whatever order the events arrive", async () => {
  const textsAfter = (arrivals: ServiceEvent[]): string[] => rowsAfter(arrivals).map(({ text }) => text);
  await fc.assert(
    fc.property(fc.shuffledSubarray(EVENTS, { minLength: EVENTS.length }), (arrivals) => {
      expect(textsAfter(arrivals)).toEqual(textsAfter(EVENTS));
    }),
  );
});

it("a long past that arrives late does not push out the latest election", () => {
  const [event] = EVENTS.flatMap(liveEvent) as [LiveEvent];
  const inRound = (round: number): LiveEvent => ({ ...event, type: "electionWon", ballot: { ...event.ballot, round } });
  const kept = withEvents(
    [inRound(500)],
    Array.from({ length: 500 }, (_, round) => inRound(round)),
  );
  expect([kept.length, kept.at(-1)?.ballot.round]).toEqual([60, 500]);
  expect(electionRows(kept, []).length).toBeLessThan(10);
});
