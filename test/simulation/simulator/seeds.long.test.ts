import { describe, expect, it } from "vitest";
import { drainPromises } from "../../../src/simulation/simulator/drain-promises.ts";
import { simulateStore } from "../../../src/simulation/simulator/simulation.ts";
import { SEED } from "../../harness/seed.ts";
import { CORPUS } from "./corpus.ts";
import { expectSeedsToPass } from "./seeds.ts";

const MINUTE_MS = 60_000;
const FRESH_SEEDS = 300;
const THREADS = 2;

describe("a simulated cluster", () => {
  it.each(CORPUS)(
    "passes with seed $seed, which once failed",
    { timeout: 5 * MINUTE_MS },
    async ({ seed, overrides }) => {
      await simulateStore({ seed, drainPromises, overrides });
    },
  );

  it("injects every fault and exercises every recovery path within 60 seeds", { timeout: 10 * MINUTE_MS }, async () => {
    const tally = await expectSeedsToPass(1, 60, THREADS);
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
      "resign",
      "electionLost",
      "steppedDown",
      "replaced",
      "refused:SYNOD_ERR_CHANGE_PENDING",
      "refusedAsCopy",
    ]) {
      expect(reached).toContain(what);
    }
  });

  it(`stays safe under faults and recovers afterwards, SYNOD_SEED=${SEED}`, { timeout: 30 * MINUTE_MS }, async () => {
    await expectSeedsToPass(SEED + 1_000_000, FRESH_SEEDS, THREADS);
  });
});
