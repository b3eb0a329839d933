import { expect, it } from "vitest";
import { type Wait, waitMs, WAITS } from "../../../src/engine/member/request-timeouts.ts";

const at = (wait: Wait, commitMs: number): number => waitMs(wait, { commitMs, slowestVoteMs: commitMs });

it.each(Object.keys(WAITS) as Wait[])("the wait %s grows with the commits, up to 30 s at most", (wait) => {
  expect(at(wait, 0)).toBe(WAITS[wait].leastMs);
  expect(at(wait, 2_300)).toBeGreaterThan(Math.max(at(wait, 1_000), 2_300));
  expect(at(wait, Infinity)).toBeLessThanOrEqual(30_000);
});

it.each([0, 100, 300, 1_000, Infinity])("with commits of %d ms, a stop has time for all its steps", (commitMs) => {
  expect(at("stop", commitMs)).toBeGreaterThan(at("handOver", commitMs) + at("drain", commitMs));
});
