import { parseArgs } from "node:util";
import { describeSummary } from "../../simulation/linearizability/summary.ts";
import { prepareCluster } from "../support/prepare.ts";
import { ChaosRun } from "./chaos-run.ts";
import { inSeededOrder } from "./choose.ts";
import type { Fault } from "./fault.ts";
import { FAULTS } from "./faults.ts";
import { reportTable } from "./report.ts";

const USAGE = `npm run chaos -- [options]
  --minutes M     inject faults for M minutes (default: each fault once)
  --seed S        decides the order of the faults and their targets (default: the time)
  --fault TEXT    only faults whose name contains TEXT; can be repeated
  --list          print the names of all faults
Runs on the cluster that SYNOD_E2E_CLUSTER names, in its own namespace.
Exit code: 0 if the cluster survived every fault as expected, 1 otherwise.`;

const say = (line: string): void => void process.stdout.write(`${line}\n`);

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      minutes: { type: "string" },
      seed: { type: "string" },
      fault: { type: "string", multiple: true },
      list: { type: "boolean" },
      help: { type: "boolean" },
    },
  });
  if (values.help === true) return (say(USAGE), 0);
  const faults = FAULTS.filter(
    ({ name }) => values.fault === undefined || values.fault.some((text) => name.includes(text)),
  );
  if (values.list === true) return (say(faults.map(({ name }) => name).join("\n")), 0);
  if (faults.length === 0) throw new RangeError("No fault matches. --list prints all names.");
  const seed = Number(values.seed ?? Date.now() % 1_000_000);
  return chaos(faults, seed, values.minutes === undefined ? null : Number(values.minutes));
}

async function chaos(faults: readonly Fault[], seed: number, minutes: number | null): Promise<number> {
  say(`seed ${seed}`);
  await prepareCluster();
  const run = await ChaosRun.start(seed);
  const skipped = faults.flatMap((fault) => {
    const why = run.whyNot(fault);
    return why === null ? [] : [{ fault: fault.name, why }];
  });
  const possible = faults.filter((fault) => run.whyNot(fault) === null);
  let failed = false;
  try {
    await injectAll(run, possible, seed, minutes);
    say(await run.checkHolders());
    for (const line of describeSummary(await run.end())) say(line);
  } catch (error) {
    failed = true;
    say(
      `${error instanceof Error ? error.message : String(error)}\nstate at the failure: ${await run.place.keepEvidence()}`,
    );
  }
  say(reportTable(run.rows, skipped));
  await run.place.remove(failed);
  return failed ? 1 : 0;
}

/** Repeats all faults, each round in a new order, until the time is up. Without `minutes`, one round. */
async function injectAll(run: ChaosRun, faults: readonly Fault[], seed: number, minutes: number | null): Promise<void> {
  const endMs = minutes === null ? null : performance.now() + minutes * 60_000;
  for (let round = 0; ; round++) {
    for (const fault of inSeededOrder(faults, seed + round)) {
      if (endMs !== null && performance.now() >= endMs) return;
      say(`${new Date().toISOString()} ${fault.name}`);
      const { gapMs, strengthMs } = await run.inject(fault);
      say(`  ${gapMs.toFixed(0)} ms without writes, ${(strengthMs / 1000).toFixed(1)} s to full strength`);
    }
    if (endMs === null) return;
  }
}

process.exitCode = await main();
