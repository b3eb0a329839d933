import { it } from "vitest";
import { SEED } from "../../harness/seed.ts";
import { expectSeedsToPass } from "./seeds.ts";

it(`a simulated cluster stays safe under faults and recovers afterwards, SYNOD_SEED=${SEED}`, async () => {
  await expectSeedsToPass(SEED, 8, 1);
});
