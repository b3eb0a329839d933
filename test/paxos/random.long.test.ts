import { expect, it } from "vitest";
import { SEED } from "../harness/seed.ts";
import { RandomRun, traceOf } from "./random-run.ts";

/** SYNOD_RANDOM_RUNS sets the number of runs, SYNOD_SEED the first seed. */
const RUNS = Number(process.env["SYNOD_RANDOM_RUNS"] ?? 1_500);

const TITLE = `keeps every invariant, answers linearizable reads and recovers from all faults, in ${RUNS} random runs from seed ${SEED}`;

it(TITLE, { timeout: 60_000 + RUNS * 200 }, () => {
  const failures: string[] = [];
  for (let seed = SEED; seed < SEED + RUNS && failures.length < 3; seed++) {
    try {
      new RandomRun(seed).run();
    } catch {
      failures.push(traceOf(seed));
    }
  }
  expect(failures.join("\n\n"), failures.join("\n\n")).toBe("");
});
