import { readFile, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { parseArgs } from "node:util";
import { exitWith, inTemporaryDirectory, ROOT } from "../../tools/programs.ts";
import { addToolsToPath } from "../../tools/install/path.ts";
import { CACHE } from "./cache.ts";
import { LEFT_OUT, STRICT_ABOUT_TIME } from "./exceptions.ts";
import { inPool } from "./pool.ts";
import { asVitestReport, remarks, succeeded, table } from "./report.ts";
import { checkSandbox, checkServer, type Job, runInSandbox } from "./sandbox.ts";
import { install, type Server, SERVERS } from "./servers.ts";
import { type SuiteName, SUITES } from "./suites.ts";
import { reasonFor, type Result } from "./verdict.ts";

const LOGS = join(CACHE, "logs", basename(ROOT));
const REPORT = process.env["SYNOD_TEST_REPORT"];
const USAGE = `npm run check conformance -- [SUITE…] [--run PATTERN] [--only synod|etcd] [--jobs N]

  SUITE    ${Object.keys(SUITES).join(", ")}; without any, all of them
  --run    only the tests whose names match this regular expression
  --only   only this server
  --jobs   run up to this many tests at once, while cores are idle; the default is 1`;

interface Choice {
  readonly suites: readonly SuiteName[];
  readonly servers: readonly Server[];
  readonly jobs: number;
  includes(test: string): boolean;
}

interface Task {
  readonly suite: SuiteName;
  readonly server: Server;
  readonly job: Job;
}

function readArguments(): Choice {
  const text = { type: "string" } as const;
  const options = { run: text, only: text, jobs: text, help: { type: "boolean" } } as const;
  const { values, positionals } = parseArgs({ allowPositionals: true, options });
  const suites = (positionals.length > 0 ? [...new Set(positionals)] : Object.keys(SUITES)) as SuiteName[];
  const servers = SERVERS.filter((server) => server === (values.only ?? server));
  const jobs = Number(values.jobs ?? 1);
  const valid = suites.every((suite) => suite in SUITES) && servers.length > 0 && Number.isInteger(jobs) && jobs > 0;
  if (values.help || !valid) throw new Error(USAGE);
  const pattern = new RegExp(values.run ?? "");
  return { suites, servers, jobs, includes: (test) => pattern.test(test) };
}

/** Builds everything first, because a compiler beside the tests would make them miss their timeouts. */
async function plan(choice: Choice): Promise<{ tasks: Task[]; results: Result[] }> {
  const tasks: Task[] = [];
  const results: Result[] = [];
  for (const suite of choice.suites) {
    const jobs = await SUITES[suite]((test) => {
      if (!choice.includes(test)) return false;
      results.push({ suite, test });
      return reasonFor(LEFT_OUT, suite, test) === undefined;
    });
    tasks.push(...jobs.flatMap((job) => choice.servers.map((server) => ({ suite, server, job }))));
  }
  if (tasks.length === 0) throw new Error("No test matches, or test/conformance/exceptions.ts leaves them all out.");
  return { tasks, results };
}

async function perform({ suite, server, job }: Task, bin: string, results: readonly Result[]): Promise<void> {
  const begun = performance.now();
  const log = join(LOGS, suite, `${job.name}.${server}.log`);
  const outcomes = await runInSandbox(job, bin, log);
  for (const result of results)
    if (result.suite === suite && job.tests.includes(result.test)) result[server] = outcomes;
  const outcome = job.tests.map((test) => outcomes[test] ?? "failed").find((each) => each !== "passed") ?? "passed";
  const seconds = ((performance.now() - begun) / 1_000).toFixed(1);
  console.error(`${outcome.padEnd(7)} ${server.padEnd(5)} ${seconds.padStart(5)} s  ${suite} ${job.name}`);
  // CI keeps no files.
  if (REPORT && outcome === "failed") console.error((await readFile(log, "utf8")).slice(-8_000));
}

/** A robustness run fails below 100 requests a second. */
const runsAlone = ({ suite, job }: Task): boolean =>
  suite === "robustness" || reasonFor(STRICT_ABOUT_TIME, suite, job.name) !== undefined;

const summary = (results: readonly Result[]): string =>
  [...results.flatMap(remarks).toSorted(), "", table(results), ""].join("\n");

async function main(): Promise<void> {
  const choice = readArguments();
  addToolsToPath();
  await checkSandbox();
  const { tasks, results } = await plan(choice);
  await inTemporaryDirectory(async (directory) => {
    for (const server of choice.servers) {
      await install(server, join(directory, server));
      await checkServer(join(directory, server));
    }
    const work = (task: Task) => perform(task, join(directory, task.server), results);
    const { shared = [], alone = [] } = Object.groupBy(tasks, (task) => (runsAlone(task) ? "alone" : "shared"));
    await inPool(shared, choice.jobs, work);
    await inPool(alone, 1, work);
  });
  for (const [suite, ofSuite] of Map.groupBy(results, (result) => result.suite))
    await writeFile(join(LOGS, `${suite}.txt`), summary(ofSuite));
  if (REPORT) await writeFile(REPORT, JSON.stringify(asVitestReport(results)));
  console.log(`\n${summary(results)}\nThis took ${(process.uptime() / 60).toFixed(1)} min. The logs are in ${LOGS}.`);
  process.exitCode = succeeded(results) ? 0 : 1;
}

await main().catch(exitWith);
