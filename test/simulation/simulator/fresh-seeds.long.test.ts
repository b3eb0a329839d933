import { describe, expect, it } from "vitest";
import { drainPromises } from "../../../src/simulation/simulator/drain-promises.ts";
import { search } from "../../../src/simulation/simulator/command/search.ts";
import { simulate } from "../../../src/simulation/simulator/simulation.ts";
import { CORPUS } from "./corpus.ts";
import { expectFreshSeedsToPass, FIRST_SEED } from "./fresh-seeds.ts";

const MINUTE_MS = 60_000;
const SEARCH_MS = Number(process.env["SYNOD_SIM_MINUTES"] ?? 4) * MINUTE_MS;
/** Far from the seeds that `fresh-seeds.test.ts` runs. */
const NEXT_SEED = FIRST_SEED + 1_000_000;
const THREADS = 2;

describe("a simulated cluster", () => {
  it.each(CORPUS)(
    "passes with seed $seed, which once failed",
    { timeout: 5 * MINUTE_MS },
    async ({ seed, overrides }) => {
      await simulate({ seed, drainPromises, overrides });
    },
  );

  it("injects every fault and exercises every recovery path within 60 seeds", { timeout: 10 * MINUTE_MS }, async () => {
    const { tally, failure } = await search({
      from: 1,
      seeds: 60,
      untilMs: Infinity,
      jobs: THREADS,
      overrides: {},
      nowMs: () => 0,
    });
    expect(failure).toBeNull();
    expect(tally.never).toEqual([]);
    const reached = tally.summary(1).join();
    for (const what of [
      "promiseNeedsSnapshot",
      "snapshotChunk",
      "needsSnapshot",
      "chosenEntries",
      "acceptGap",
      "reject",
      "readIndexReply",
      "transferLeadership",
      "electionLost",
      "steppedDown",
      "replaced",
      "refused:SYNOD_ERR_CHANGE_PENDING",
      "refusedAsCopy",
    ]) {
      expect(reached).toContain(what);
    }
  });

  it(
    `stays safe under faults and recovers afterwards, with fresh seeds starting at ${NEXT_SEED}`,
    { timeout: SEARCH_MS + 2 * MINUTE_MS },
    () => expectFreshSeedsToPass(NEXT_SEED, SEARCH_MS, THREADS),
  );
});
