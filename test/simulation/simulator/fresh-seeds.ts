import { expect } from "vitest";
import { replayCommand } from "../../../src/simulation/simulator/command/flags.ts";
import { search } from "../../../src/simulation/simulator/command/search.ts";

const MIN_SEEDS = 5;

/** The first fresh seed. It differs each time unless SYNOD_SIM_SEED is set. */
export const FIRST_SEED = Number(process.env["SYNOD_SIM_SEED"] ?? Math.floor(Date.now() / 1_000) % 1_000_000_000);

/** Runs new seeds for `durationMs` in `threads` threads. A failure names the command that replays it. */
export async function expectFreshSeedsToPass(from: number, durationMs: number, threads: number): Promise<void> {
  const startedMs = performance.now();
  const { tally, failure } = await search({
    from,
    seeds: Infinity,
    atLeast: MIN_SEEDS,
    untilMs: durationMs,
    jobs: threads,
    overrides: {},
    nowMs: () => performance.now() - startedMs,
  });
  process.stdout.write(
    `${tally.seeds} fresh seeds, starting at ${from}\n${tally.summary(performance.now() - startedMs).join("\n")}\n`,
  );
  expect(
    failure === null ? null : `${replayCommand(failure.seed, {})}\n${failure.name}: ${failure.message}`,
  ).toBeNull();
}
