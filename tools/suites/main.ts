import { randomInt } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { parseArgs } from "node:util";
import { exitWith, ROOT } from "../programs.ts";
import { type Result, runSuite } from "./run-suite.ts";
import { ALL_SUITES, CI_SUITES, type Suite } from "./table.ts";

const namesOf = (suites: readonly Suite[]): string[] => suites.map(({ name }) => name);

const USAGE = `npm run test:all                     runs every suite, with a fresh seed or with SYNOD_SEED
npm run test:all -- SUITE…           runs only these: ${namesOf(ALL_SUITES).join(", ")}
npm run test:all -- --list           prints the names of those suites as JSON
npm run test:all -- --resume         continues the last run with its seed, and leaves out the suites that passed
npm run test:all -- --ci [SUITE…]    runs the fixed suites of .ci/run: ${namesOf(CI_SUITES).join(", ")}`;

const LAST_RUN = join(ROOT, ".history", "suites.json");

interface Run {
  readonly ci: boolean;
  readonly seed: string;
  readonly names: readonly string[];
  readonly results: Record<string, Result>;
}

/** Returns null if the arguments ask only for the list of suites. */
function readArguments(): Run | null {
  const flag = { type: "boolean", default: false } as const;
  const options = { ci: flag, resume: flag, list: flag, help: flag };
  const { values, positionals } = parseArgs({ allowPositionals: true, options });
  const { ci, resume, list, help } = values;
  if (help || (resume && (ci || positionals.length > 0))) throw new Error(USAGE);
  if (list) return null;
  if (resume && !existsSync(LAST_RUN)) throw new Error("There is no run to resume.");
  if (resume) return JSON.parse(readFileSync(LAST_RUN, "utf8")) as Run;
  const known = namesOf(ci ? CI_SUITES : ALL_SUITES);
  const unknown = positionals.find((name) => !known.includes(name));
  if (unknown !== undefined) throw new Error(`There is no suite "${unknown}".\n\n${USAGE}`);
  const seed = ci ? "1" : (process.env["SYNOD_SEED"] ?? String(randomInt(1_000_000_000)));
  return { ci, seed, names: positionals.length > 0 ? positionals : known, results: {} };
}

/** The failures come last, because CI may keep only the end of its output. */
function printSummary({ seed, results }: Run): void {
  const all = Object.values(results);
  const failed = all.flatMap((result) => result.failed);
  console.log(`\nSYNOD_SEED=${seed}`);
  for (const test of all.flatMap(({ skipped }) => skipped)) console.log(`skipped: ${test}`);
  for (const [name, { seconds, passed }] of Object.entries(results))
    console.log(`${name.padEnd(12)} ${String(passed).padStart(5)} passed in ${(seconds / 60).toFixed(1)} min`);
  for (const test of failed) console.log(`failed: ${test}`);
  console.log(`${all.reduce((sum, { passed }) => sum + passed, 0)} passed, ${failed.length} failed`);
  process.exitCode = failed.length > 0 ? 1 : 0;
}

async function main(): Promise<void> {
  const run = readArguments();
  if (run === null) return console.log(JSON.stringify(namesOf(ALL_SUITES)));
  const save = (): void => writeFileSync(LAST_RUN, JSON.stringify(run));
  mkdirSync(dirname(LAST_RUN), { recursive: true });
  save();
  Object.assign(process.env, { SYNOD_SEED: run.seed, SYNOD_TIME_LIMITS: run.ci ? "off" : "on" });
  for (const suite of run.ci ? CI_SUITES : ALL_SUITES) {
    if (!run.names.includes(suite.name) || run.results[suite.name]?.failed.length === 0) continue;
    console.log(`\nSuite ${suite.name}, SYNOD_SEED=${run.seed}`);
    run.results[suite.name] = await runSuite(suite, run.ci);
    save();
  }
  printSummary(run);
}

await main().catch(exitWith);
