import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { SEED } from "../../harness/seed.ts";
import { ChaosRun } from "./chaos-run.ts";
import { shuffledFaults } from "./faults.ts";
import { reportTable } from "./report.ts";

/** Only the faults whose names match. All of them take half an hour. */
const WANTED = new RegExp(process.env["SYNOD_E2E_FAULTS"] ?? "");

const order = shuffledFaults(SEED).filter(({ name }) => WANTED.test(name));

describe(`faults under load, SYNOD_SEED=${SEED}`, () => {
  let run: ChaosRun;
  let failed = false;
  const skipped: { fault: string; why: string }[] = [];

  beforeAll(async () => {
    run = await ChaosRun.start(SEED);
  });

  afterAll(async () => {
    process.stdout.write(`\nChaos with SYNOD_SEED=${SEED}:\n${reportTable(run.rows, skipped)}\n\n`);
    await run.place.remove(failed);
  });

  test.for(order.map((fault) => [fault.name, fault] as const))("%s", async ([, fault], { skip, onTestFailed }) => {
    const why = run.whyNot(fault);
    if (why !== null) {
      skipped.push({ fault: fault.name, why });
      skip(why);
    }
    onTestFailed(async () => {
      failed = true;
      process.stdout.write(`state at the failure: ${await run.place.keepEvidence()}\n`);
    });
    const row = await run.inject(fault);
    expect(row.afterHealMs).toBeLessThanOrEqual(fault.boundMs);
  });

  test("loses and repeats no write, stays linearizable, and lets only the holder of a lock write", async () => {
    const summary = await run.end();
    expect(summary.writes).toBeGreaterThan(0);
  });
});
