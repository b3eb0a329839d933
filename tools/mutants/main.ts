import { hash } from "node:crypto";
import { globSync, readFileSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { parseArgs } from "node:util";
import { BaseSequencer, createVitest, type TestCase, type TestSpecification } from "vitest/node";
import { instrumented, type Mutant, mutantsOf, mutated } from "./mutants.ts";

// `npm run check mutants`. See docs/contributing/mutants.md.

const ROOT = resolve(import.meta.dirname, "../..");
const SOURCES = "src/{paxos,engine/storage}/**/*.ts";
const NEAR_TESTS = ["test/paxos/", "test/engine/storage/", "test/simulation/scenario/scenarios"];
/** A mutant gets the cheapest tests that reach it, until they have cost this much. */
const TESTS_CPU_MS = 3_000;
/** Tests that cost this many times as much as without the mutant are in an endless loop. */
const ENDLESS_FACTOR = 4;
/** The same for a test that waits forever. It is higher, because a busy machine stretches that time. */
const HANG_FACTOR = 10;

const { values: flags, positionals: named } = parseArgs({
  allowPositionals: true,
  options: {
    minutes: { type: "string", default: "60" },
    seed: { type: "string", default: "1" },
    tests: { type: "string", multiple: true, default: NEAR_TESTS },
  },
});

const all = globSync(SOURCES, { cwd: ROOT }).flatMap((file) => mutantsOf(file, readFileSync(join(ROOT, file), "utf8")));
const mutants = all
  .filter(({ name }) => named.length === 0 || named.some((start) => name.startsWith(start)))
  .map((mutant) => ({ mutant, rank: hash("sha1", `${flags.seed} ${mutant.name}`) }))
  .sort((a, b) => a.rank.localeCompare(b.rank))
  .map(({ mutant }) => mutant);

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
    exclude: ["**/*.long.test.ts"],
    setupFiles: [join(ROOT, "tools/harness/seed-fast-check.ts"), join(import.meta.dirname, "setup.ts")],
    reporters: [{}],
    silent: true,
    bail: 1,
    isolate: false,
    maxWorkers: 1,
    fsModuleCache: false,
    testTimeout: 120_000,
    sequence: { sequencer: InGivenOrder },
  },
  { plugins: [{ name: "mutant", enforce: "pre", transform: (source, id) => change(source, relative(ROOT, id)) }] },
);

/** Runs the tests on the code as it is, and learns which mutants each of them reaches. */
async function survey(): Promise<TestCase[]> {
  Object.assign(process.env, { SYNOD_RANDOM_RUNS: "60", SYNOD_MUTANT_CPU_MS: "Infinity" });
  await vitest.standalone();
  const { testModules } = await vitest.runTestSpecifications(await vitest.globTestSpecifications(flags.tests));
  const failed = testModules.find((module) => !module.ok());
  if (failed !== undefined) throw new Error(`${failed.moduleId} fails without a mutant.`);
  for (const { file } of mutants) vitest.invalidateFile(join(ROOT, file));
  return testModules.flatMap((module) => [...module.children.allTests("passed")]);
}

interface Reaching {
  readonly id: string;
  readonly file: string;
  readonly cpuMs: number;
}

function cheapest(tests: readonly Reaching[]): Reaching[] {
  let spentMs = 0;
  return tests
    .toSorted((a, b) => a.cpuMs - b.cpuMs)
    .filter(({ cpuMs }, index) => (spentMs += cpuMs) <= TESTS_CPU_MS || index === 0 || named.length > 0);
}

/** The name of the test that kills the mutant, or how its process ended. Null if it survives. */
async function killerOf(mutant: Mutant, tests: readonly Reaching[]): Promise<string | null> {
  const usualMs = tests.reduce((sum, { cpuMs }) => sum + cpuMs, 0);
  const budgetMs = Math.max(usualMs, TESTS_CPU_MS);
  process.env["SYNOD_MUTANT_CPU_MS"] = String(ENDLESS_FACTOR * budgetMs);
  change = (source, file) => (file === mutant.file ? mutated(source, mutant) : source);
  vitest.invalidateFile(join(ROOT, mutant.file));
  vitest.state.filesMap.clear();
  vitest.state.clearErrors();
  vitest.getRootProject().config.testTimeout = HANG_FACTOR * budgetMs;
  const { testModules, unhandledErrors } = await vitest.runTestSpecifications(
    [...Map.groupBy(tests, ({ file }) => file)].map(([file, inFile]) =>
      vitest.getRootProject().createSpecification(file, { testIds: inFile.map(({ id }) => id) }),
    ),
  );
  vitest.invalidateFile(join(ROOT, mutant.file));
  const [failed] = testModules.flatMap((module) => [...module.children.allTests("failed")]);
  const crashed = unhandledErrors.length > 0 || testModules.some((module) => !module.ok());
  return failed?.name ?? (crashed ? "a crash or an endless loop" : null);
}

const endMs = Date.now() + Number(flags.minutes) * 60_000;
const tests = (await survey()).map((test) => ({
  id: test.id,
  file: test.module.moduleId,
  cpuMs: test.meta().cpuMs ?? 0,
  reached: new Set(test.meta().reached),
}));
const counts = { killed: 0, survived: 0, unreached: 0 };
const oneLine = (code: string): string => code.replaceAll(/\s+/g, " ").slice(0, 140);
for (const [index, mutant] of mutants.entries()) {
  if (Date.now() > endMs) break;
  const reaching = cheapest(tests.filter(({ reached }) => reached.has(index)));
  const killer = reaching.length === 0 ? null : await killerOf(mutant, reaching);
  const verdict = reaching.length === 0 ? "unreached" : killer === null ? "survived" : "killed";
  counts[verdict]++;
  console.log(`${verdict} ${mutant.name}  ${oneLine(mutant.was)}  ->  ${oneLine(mutant.by)}`);
  if (killer !== null) console.log(`  by: ${killer}`);
}
await vitest.close();
const tried = counts.killed + counts.survived + counts.unreached;
console.log(
  `Tried ${tried} of ${all.length} mutants, and killed ${Math.round((100 * counts.killed) / tried)}%:`,
  counts,
);
process.exit(0);
