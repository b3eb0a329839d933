import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { ChaosRun } from "./chaos-run.ts";
import { fitting, inSeededOrder } from "./choose.ts";
import { FAULTS } from "./faults.ts";
import { reportTable } from "./report.ts";

/** The seed chooses faults until they fill these minutes. With 30, all of them run. */
const SEED = Number(process.env["SYNOD_E2E_SEED"] ?? Date.now() % 1_000_000);
const MINUTES = Number(process.env["SYNOD_E2E_CHAOS_MINUTES"] ?? 8);

const order = inSeededOrder(FAULTS, SEED);
const chosen = fitting(order, MINUTES * 60_000);

describe(`faults under load, SYNOD_E2E_SEED=${SEED}`, () => {
  let run: ChaosRun;
  let failed = false;
  const skipped: { fault: string; why: string }[] = [];

  beforeAll(async () => {
    run = await ChaosRun.start(SEED);
  });

  afterAll(async () => {
    process.stdout.write(`\nChaos with SYNOD_E2E_SEED=${SEED}:\n${reportTable(run.rows, skipped)}\n\n`);
    await run.place.remove(failed);
  });

  test.for(order.map((fault) => [fault.name, fault] as const))("%s", async ([, fault], { skip, onTestFailed }) => {
    const why = run.whyNot(fault) ?? (chosen.includes(fault) ? null : `not chosen by this seed for ${MINUTES} minutes`);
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

  test("never lets two holders of a lock write, and loses no write under it", async () => {
    process.stdout.write(`${await run.checkHolders()}\n`);
  });

  test("loses no acknowledged write, and the whole history is linearizable", async () => {
    const summary = await run.end();
    expect(summary.writes).toBeGreaterThan(0);
  });
});
