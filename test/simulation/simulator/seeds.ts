import { expect } from "vitest";
import { replayCommand } from "../../../src/simulation/simulator/command/flags.ts";
import { search } from "../../../src/simulation/simulator/command/search.ts";
import type { Tally } from "../../../src/simulation/simulator/command/tally.ts";

/** Runs `seeds` seeds in `jobs` threads. A failure names the command that replays it. */
export async function expectSeedsToPass(from: number, seeds: number, jobs: number): Promise<Tally> {
  const { tally, failure } = await search({ from, seeds, untilMs: Infinity, jobs, overrides: {}, nowMs: () => 0 });
  expect(failure && `${replayCommand(failure.seed, {})}\n${failure.name}: ${failure.message}`).toBeNull();
  return tally;
}
