import { it } from "vitest";
import { expectFreshSeedsToPass, FIRST_SEED } from "./fresh-seeds.ts";

/** `fresh-seeds.long.test.ts` searches for minutes. */
const DURATION_MS = 10_000;

it(`stays safe under faults and recovers afterwards, with fresh seeds starting at ${FIRST_SEED}`, () =>
  expectFreshSeedsToPass(FIRST_SEED, DURATION_MS, 1));
