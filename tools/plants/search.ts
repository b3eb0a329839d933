import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { availableParallelism, tmpdir } from "node:os";
import { join } from "node:path";
import { likelySeeds } from "./likely-seeds.ts";
import { MAX_SEEDS, type Plant } from "./plant.ts";
import { PLANTS } from "./plants.ts";
import type { Finding } from "./finding.ts";
import { traceList } from "./trace-list.ts";

const FILE = `${import.meta.dirname}/findings.json`;
const VITEST = `${import.meta.dirname}/../../node_modules/vitest/vitest.mjs`;
const PAGE = `${import.meta.dirname}/../../docs/contributing/plants.md`;

export function readFindings(): Record<string, Finding> {
  return JSON.parse(readFileSync(FILE, "utf8")) as Record<string, Finding>;
}

interface FoundSeed {
  readonly seed: number;
  readonly checker: string;
  readonly violation: string;
}

/** Runs seeds with one bug planted, until one fails. Null if all pass. */
export async function findSeed(name: string, seeds: readonly number[]): Promise<FoundSeed | null> {
  return (await probe([name, "seeds", ...seeds.map(String)])) as FoundSeed | null;
}

/** The scenarios that fail with the bug. */
export async function failingScenarios(name: string): Promise<string[]> {
  return (await probe([name, "scenarios"])) as string[];
}

/** The tests in a file below `test` that fail with the bug. */
export async function failingTests(name: string, file: string): Promise<string[]> {
  const directory = await mkdtemp(join(tmpdir(), "synod-plant-"));
  const report = join(directory, "report.json");
  await node(
    [
      VITEST,
      "run",
      "--config",
      `${import.meta.dirname}/planted.config.ts`,
      "--reporter=json",
      `--outputFile=${report}`,
      file,
    ],
    { ...process.env, SYNOD_PLANT: name },
  );
  const { testResults } = JSON.parse(await readFile(report, "utf8")) as {
    testResults: { assertionResults: { title: string; status: string }[] }[];
  };
  await rm(directory, { recursive: true });
  return testResults.flatMap(({ assertionResults }) =>
    assertionResults.filter(({ status }) => status === "failed").map(({ title }) => title),
  );
}

async function probe(parameters: readonly string[]): Promise<unknown> {
  const { code, output } = await node([`${import.meta.dirname}/probe.ts`, ...parameters], process.env);
  if (code !== 0) throw new Error(`${parameters.join(" ")} ended with ${code}`);
  return JSON.parse(output);
}

async function node(
  parameters: readonly string[],
  env: NodeJS.ProcessEnv,
): Promise<{ code: number | null; output: string }> {
  const child = spawn(process.execPath, parameters, { stdio: ["ignore", "pipe", "inherit"], env });
  let output = "";
  child.stdout.on("data", (bytes: Buffer) => (output += bytes.toString()));
  const [code] = (await once(child, "close")) as [number | null];
  return { code, output };
}

/** The generated list is the end of the page, below this heading. */
const HEADING = "## Traces and their bugs\n";

export function writeFindings(findings: Readonly<Record<string, Finding>>): void {
  writeFileSync(FILE, `${JSON.stringify(findings, null, 2)}\n`);
  const [page = ""] = readFileSync(PAGE, "utf8").split(HEADING);
  writeFileSync(PAGE, `${page}${HEADING}\n${traceList(findings)}`);
}

/** The scenarios or tests that find the bug; null if none does. */
async function findWithoutSeed({ name, test }: Plant): Promise<Finding | null> {
  const scenarios = await failingScenarios(name);
  if (scenarios.length > 0) return { seed: null, checker: "scenario", scenarios };
  const tests = test === undefined ? [] : await failingTests(name, test);
  return tests.length > 0 ? { seed: null, checker: "test", scenarios, tests } : null;
}

async function findWithSeed({ name }: Plant, seeds: readonly number[]): Promise<Finding | null> {
  const found = await findSeed(name, seeds);
  if (found === null) return null;
  process.stdout.write(`${name}: attempt ${seeds.indexOf(found.seed) + 1}, ${found.violation}\n`);
  return { seed: found.seed, checker: found.checker, scenarios: [] };
}

/** Begins with what found the bug before. A search without success runs all `most` seeds, which is slow. */
async function find(plant: Plant, before: Finding | undefined, most: number): Promise<Finding | null> {
  const seeds = likelySeeds(before?.seed ?? null, most);
  if (before?.seed === null) return (await findWithoutSeed(plant)) ?? (await findWithSeed(plant, seeds));
  return (await findWithSeed(plant, seeds)) ?? (await findWithoutSeed(plant));
}

/**
 * `node tools/plants/search.ts [NAME …]`: searches for what finds each bug, on all cores, and records it. A bug that
 * nothing finds keeps its old finding, and the exit code is 1. Format the page afterwards.
 */
async function main(names: readonly string[], most: number, jobs: number): Promise<void> {
  const findings = readFindings();
  const left = PLANTS.filter((plant) => names.length === 0 || names.includes(plant.name));
  const work = async (): Promise<void> => {
    for (let plant = left.shift(); plant !== undefined; plant = left.shift()) {
      const finding = await find(plant, findings[plant.name], most);
      if (finding === null) process.exitCode = 1;
      else writeFindings(Object.assign(findings, { [plant.name]: finding }));
      const result = finding === null ? "NOT FOUND" : `${finding.checker}, seed ${finding.seed ?? "none"}`;
      process.stdout.write(`${plant.name} (rule ${plant.rule}): ${result}\n`);
    }
  };
  await Promise.all(Array.from({ length: jobs }, work));
}

if (import.meta.main) {
  const { SYNOD_PLANT_SEEDS = MAX_SEEDS, SYNOD_PLANT_JOBS = availableParallelism() } = process.env;
  await main(process.argv.slice(2), Number(SYNOD_PLANT_SEEDS), Number(SYNOD_PLANT_JOBS));
}
