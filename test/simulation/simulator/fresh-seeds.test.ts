import { it } from "vitest";
import { expectFreshSeedsToPass, FIRST_SEED } from "./fresh-seeds.ts";

/** One minute on one core. `fresh-seeds.long.test.ts` takes longer. */
const DURATION_MS = 60_000;

it(`stays safe under faults and recovers afterwards, with fresh seeds starting at ${FIRST_SEED}`, () =>
  expectFreshSeedsToPass(FIRST_SEED, DURATION_MS, 1));
