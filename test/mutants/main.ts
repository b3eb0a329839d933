import { hash } from "node:crypto";
import { globSync, readFileSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { parseArgs } from "node:util";
import { BaseSequencer, createVitest, type TestCase, type TestSpecification } from "vitest/node";
import { NODE_FLAGS } from "../../src/server/process/size-heap.ts";
import { CI_SUITES, files } from "../../tools/suites/table.ts";
import { instrumented, type Mutant, mutantsOf, mutated } from "./mutants.ts";

// `npm run check mutants`. See docs/contributing/tests.md#mutants.

const ROOT = resolve(import.meta.dirname, "../..");
/** The directories that get mutants, and the tests near each. CI runs all of these tests. */
const NEAR_TESTS: Readonly<Record<string, readonly string[]>> = {
  "src/paxos/": ["test/paxos/", "test/simulation/scenario/scenarios"],
  "src/engine/": [
    "test/engine/",
    "test/store/deduplication/",
    "test/store/new-cluster",
    "test/simulation/scenario/scenarios",
  ],
  "src/store/": ["test/store/"],
  "src/backup/": ["test/backup/"],
  "src/kv/": ["test/kv/"],
};
const IN_CI = new Set(CI_SUITES.flatMap(({ command }) => command));
const LONG_TESTS_OUTSIDE_CI = files("test/**/*.long.test.ts").filter((file) => !IN_CI.has(file));
/** A mutant gets the cheapest tests that reach it, until they have cost this much. */
const TESTS_CPU_MS = 1_500;
/** Tests that cost this many times as much as without the mutant are in an endless loop. */
const ENDLESS_FACTOR = 4;
/** A test that takes this much longer than without the mutant hangs, or the machine is busy. That is no kill. */
const HANG = { factor: 3, extraMs: 4_000 };

const { values: flags, positionals: named } = parseArgs({
  allowPositionals: true,
  options: {
    minutes: { type: "string", default: "60" },
    seed: { type: "string", default: "1" },
    tests: { type: "string", multiple: true },
  },
});

const all = globSync(
  Object.keys(NEAR_TESTS).map((directory) => `${directory}**/*.ts`),
  { cwd: ROOT },
).flatMap((file) => mutantsOf(file, readFileSync(join(ROOT, file), "utf8")));
const mutants = all
  .filter(({ name }) => named.length === 0 || named.some((start) => name.startsWith(start)))
  .map((mutant) => ({ mutant, rank: hash("sha1", `${flags.seed} ${mutant.name}`) }))
  .sort((a, b) => a.rank.localeCompare(b.rank))
  .map(({ mutant }) => mutant);
const nearTests = Object.entries(NEAR_TESTS).flatMap(([directory, tests]) =>
  mutants.some(({ file }) => file.startsWith(directory)) ? tests : [],
);

class InGivenOrder extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return files;
  }
}

let change = (source: string, file: string): string => instrumented(source, file, mutants);
const vitest = await createVitest(
  "test",
  {
    config: false,
    root: ROOT,
    watch: false,
    include: ["test/**/*.test.ts"],
    // Another process would run the code without the mutant.
    exclude: ["**/*.process{,.long}.test.ts", ...LONG_TESTS_OUTSIDE_CI],
    globalSetup: "test/support/build-first.ts",
    setupFiles: [join(ROOT, "test/harness/seed-fast-check.ts"), join(import.meta.dirname, "setup.ts")],
    execArgv: [...NODE_FLAGS],
    reporters: [{}],
    silent: true,
    isolate: false,
    maxWorkers: 1,
    fsModuleCache: false,
    testTimeout: 120_000,
    hookTimeout: 120_000,
    expect: { poll: { timeout: 120_000 } },
    sequence: { sequencer: InGivenOrder },
  },
  { plugins: [{ name: "mutant", enforce: "pre", transform: (source, id) => change(source, relative(ROOT, id)) }] },
);

/** Runs the tests on the code as it is, and learns which mutants each of them reaches. */
async function survey(): Promise<TestCase[]> {
  Object.assign(process.env, {
    SYNOD_RANDOM_RUNS: "60",
    SYNOD_MUTANT_CPU_MS: "Infinity",
    SYNOD_MUTANTS: mutants.length,
  });
  await vitest.standalone();
  const { testModules } = await vitest.runTestSpecifications(
    await vitest.globTestSpecifications(flags.tests ?? nearTests),
  );
  const { passed = [], failed = [] } = Object.groupBy(testModules, (module) => (module.ok() ? "passed" : "failed"));
  for (const { moduleId } of failed) console.log(`${moduleId} takes no part, because it fails without a mutant.`);
  for (const file of new Set(mutants.map((mutant) => mutant.file))) vitest.invalidateFile(join(ROOT, file));
  vitest.config.bail = vitest.getRootProject().config.bail = 1;
  return passed.flatMap((module) => [...module.children.allTests("passed")]);
}

interface Reaching {
  readonly id: string;
  readonly file: string;
  readonly cpuMs: number;
  readonly wallMs: number;
}

function cheapest(tests: readonly Reaching[]): Reaching[] {
  const budgetMs = named.some((name) => name.includes(":")) ? Infinity : TESTS_CPU_MS;
  let spentMs = 0;
  return tests
    .toSorted((a, b) => a.cpuMs - b.cpuMs)
    .filter(({ cpuMs }, index) => (spentMs += cpuMs) <= budgetMs || index === 0);
}

interface Outcome {
  readonly verdict: "killed" | "late" | "survived" | "unreached";
  /** The test that failed, or how its process ended. */
  readonly by?: string;
}

async function outcomeOf(mutant: Mutant, tests: readonly Reaching[]): Promise<Outcome> {
  if (tests.length === 0) return { verdict: "unreached" };
  const usualMs = tests.reduce((sum, { cpuMs }) => sum + cpuMs, 0);
  const budgetMs = Math.max(usualMs, TESTS_CPU_MS);
  process.env["SYNOD_MUTANT_CPU_MS"] = String(ENDLESS_FACTOR * budgetMs);
  change = (source, file) => (file === mutant.file ? mutated(source, mutant) : source);
  vitest.invalidateFile(join(ROOT, mutant.file));
  vitest.state.filesMap.clear();
  vitest.state.clearErrors();
  vitest.getRootProject().config.testTimeout =
    HANG.factor * Math.max(...tests.map(({ wallMs }) => wallMs)) + HANG.extraMs;
  const { testModules, unhandledErrors } = await vitest.runTestSpecifications(
    [...Map.groupBy(tests, ({ file }) => file)].map(([file, inFile]) =>
      vitest.getRootProject().createSpecification(file, { testIds: inFile.map(({ id }) => id) }),
    ),
  );
  vitest.invalidateFile(join(ROOT, mutant.file));
  const [failed] = testModules.flatMap((module) => [...module.children.allTests("failed")]);
  if (failed !== undefined) {
    const late = failed.result().errors?.every(({ message }) => /^(Test|Hook) timed out/.test(message));
    return { verdict: late === true ? "late" : "killed", by: failed.name };
  }
  const crashed = unhandledErrors.length > 0 || testModules.some((module) => !module.ok());
  return crashed ? { verdict: "killed", by: "a crash or an endless loop" } : { verdict: "survived" };
}

const endMs = Date.now() + Number(flags.minutes) * 60_000;
const tests = (await survey()).map((test) => ({
  id: test.id,
  file: test.module.moduleId,
  cpuMs: test.meta().cpuMs ?? 0,
  wallMs: test.diagnostic()?.duration ?? 0,
  reached: new Set(test.meta().reached),
}));
const counts = { killed: 0, late: 0, survived: 0, unreached: 0 };
const oneLine = (code: string): string => code.replaceAll(/\s+/g, " ").slice(0, 140);
for (const [index, mutant] of mutants.entries()) {
  if (Date.now() > endMs) break;
  const reaching = cheapest(tests.filter(({ reached }) => reached.has(index)));
  const { verdict, by } = await outcomeOf(mutant, reaching);
  counts[verdict]++;
  console.log(`${verdict} ${mutant.name}  ${oneLine(mutant.was)}  ->  ${oneLine(mutant.by)}`);
  if (by !== undefined) console.log(`  by: ${by}`);
}
await vitest.close();
const tried = counts.killed + counts.late + counts.survived + counts.unreached;
console.log(
  `Tried ${tried} of ${mutants.length} mutants, and killed ${Math.round((100 * counts.killed) / tried)}%:`,
  counts,
);
process.exit(0);
