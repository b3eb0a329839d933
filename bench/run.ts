import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { KEY_DIR } from "../src/local/dev-directory.ts";
import { addToolsToPath } from "../tools/install/path.ts";
import { runArchiving } from "./archiving.ts";
import { runBackup } from "./backup.ts";
import { compareEtcdApi } from "./etcd-api/compare.ts";
import { runJoin } from "./join.ts";
import { LoadProcess } from "./load/process.ts";
import { measureGaps, measureLargeStores, measureThroughput, measureTrials, progress } from "./measure.ts";
import { measureNeighbours } from "./neighbour/measure.ts";
import { measureOldMembers } from "./old-member.ts";
import { parseOptions } from "./options.ts";
import { drawChart } from "./report/chart.ts";
import { chartsOf } from "./report/panels.ts";
import type { Results, Series, TrialSeries } from "./report/results.ts";
import { formatResults } from "./report/report.ts";
import { readSetting } from "./report/setting.ts";
import { SlowComparison } from "./slow/compare.ts";
import { runStability } from "./stability.ts";
import { EtcdSystem } from "./systems/etcd.ts";
import { findEtcd } from "./systems/etcd-benchmark.ts";
import { EtcdLoad } from "./systems/etcd-load.ts";
import { SynodSystem } from "./systems/synod.ts";
import type { System } from "./systems/system.ts";
import { checkTimeLimits } from "./time-limits/measure.ts";
import { LARGE_STORE_TRIALS, LEADER_FAILURES, OLD_MEMBER_TRIALS, TRIALS, WORKLOADS } from "./workloads.ts";

const RESULTS_DIRECTORY = join(import.meta.dirname, "results");

const PLAIN = WORKLOADS.filter(({ secure }) => secure !== true);
const SECURE = WORKLOADS.filter(({ secure }) => secure === true);

addToolsToPath();
const NOTHING: Results = {
  ...readSetting(process.argv.slice(2)),
  series: [],
  trials: [],
  gaps: [],
  memoryMib: {},
  etcdApi: {},
  verified: {},
};

const options = parseOptions(process.argv.slice(2));
const directory = mkdtempSync(join(tmpdir(), "synod-bench-"));
const load = new LoadProcess(options.profileDirectory);
const slow = new SlowComparison(directory, load, options);
let systems: readonly System[] = [];
let ending: Promise<void> | null = null;

for (const signal of ["SIGINT", "SIGTERM"] as const)
  process.once(signal, () => void end().then(() => process.exit(130)));
try {
  if (options.networkOrDisk) say(await slow.run(await buildEtcdLoad()));
  else if (options.timeLimits) process.exitCode = (await checkTimeLimits(say)) ? 0 : 1;
  else if (options.join) say(await runJoin(await startSynod(), load, directory));
  else if (options.backupMib !== null) say(await runBackup(await startSynod(), load, directory, options.backupMib));
  else if (options.archivingPairs !== null)
    say(await runArchiving(await startSynod(), load, directory, options.archivingPairs));
  else if (options.stabilityMinutes !== null)
    say(await runStability(await startSynod(), load, options.stabilityMinutes));
  else if (options.neighbourSeconds !== null) say(await compareNeighbours(options.neighbourSeconds));
  else if (options.etcdApi) await compareOnEtcdPort();
  else await compare();
} finally {
  await end();
}

/** Stops the clusters that run, and starts new ones with an empty store. Returns the one of synod. */
async function startSynod(
  etcdLoad: EtcdLoad | null = null,
  { secure = false, etcdPort = false, memoryMib = options.memoryMib } = {},
): Promise<SynodSystem> {
  await stopSystems();
  const clusters = mkdtempSync(join(directory, "clusters-"));
  const synod = new SynodSystem({ directory: join(clusters, "synod"), load, etcdPort, ...options, secure, memoryMib });
  // etcd uses the certificate that synod gets at its start.
  const keyDir = secure ? join(clusters, "synod", KEY_DIR) : null;
  systems = etcdLoad === null ? [synod] : [synod, new EtcdSystem(join(clusters, "etcd"), etcdLoad, keyDir)];
  for (const system of systems) await system.start();
  return synod;
}

/** Returns null if etcd is missing, or if the options leave it out. */
async function buildEtcdLoad(): Promise<EtcdLoad | null> {
  return options.etcd && (await findEtcd()) ? EtcdLoad.build(directory) : null;
}

async function compareNeighbours(seconds: number): Promise<string> {
  const etcdLoad = await buildEtcdLoad();
  return measureNeighbours(() => startSynod(etcdLoad, { etcdPort: true }).then(() => systems), options, seconds);
}

/** Measures synod and then etcd, unless the options leave etcd out. */
async function compareOnEtcdPort(): Promise<void> {
  if (!(await findEtcd())) throw new Error("Put `etcd`, its `benchmark` tool and `go` on PATH.");
  await startSynod(await buildEtcdLoad(), { etcdPort: true });
  const { text, ratios } = await compareEtcdApi(systems, options);
  report({ ...NOTHING, etcdApi: ratios }, text);
}

async function compare(): Promise<void> {
  const etcdLoad = await buildEtcdLoad();
  if (etcdLoad === null)
    progress("Measuring only synod. To compare it with etcd, put `etcd`, its `benchmark` tool and `go` on PATH.");
  if (NOTHING.commit === null) progress("The code has changes that are not committed, so you cannot publish this run.");
  // This comes first, because its check expects every put that the load generator has ever made.
  const small = selects([...PLAIN, ...TRIALS, ...LEADER_FAILURES]) ? await measureSmallStore(etcdLoad) : NOTHING;
  const secure = selects(SECURE) ? await measureSecure(etcdLoad) : [];
  const old = selects(OLD_MEMBER_TRIALS) ? await measureOld(etcdLoad) : [];
  const large = selects(LARGE_STORE_TRIALS) ? await measureLargeStore(etcdLoad) : [];
  const api = etcdLoad !== null && options.only.has("etcd-api") ? await measureEtcdApi(etcdLoad) : null;
  const results = {
    ...small,
    series: [...small.series, ...secure],
    trials: [...small.trials, ...large, ...old],
    etcdApi: api?.ratios ?? {},
  };
  report(results, `${formatResults(results)}\n${api?.text ?? ""}`);
}

function selects(list: readonly { readonly id: string }[]): boolean {
  return list.some(({ id }) => options.only.has(id));
}

async function measureSmallStore(etcdLoad: EtcdLoad | null): Promise<Results> {
  await startSynod(etcdLoad);
  const series = await measureThroughput(systems, PLAIN, options);
  const trials = await measureTrials(systems, options);
  // The memory depends on the loads before it, so a run with only some workloads does not report it.
  const loaded = PLAIN.every(({ id }) => options.only.has(id)) ? systems : [];
  const memoryMib = Object.fromEntries(loaded.map((system) => [system.name, system.memoryMib()]));
  const gaps = await measureGaps(systems, options);
  const verified: Record<string, string> = {};
  for (const system of systems) verified[system.name] = await system.verify();
  return { ...NOTHING, series, trials, memoryMib, gaps, verified };
}

async function measureSecure(etcdLoad: EtcdLoad | null): Promise<Series[]> {
  await startSynod(etcdLoad, { secure: true });
  return measureThroughput(systems, SECURE, options);
}

async function measureLargeStore(etcdLoad: EtcdLoad | null): Promise<TrialSeries[]> {
  // A million keys do not fit into the default of 512 MiB.
  await startSynod(etcdLoad, { memoryMib: Math.max(options.memoryMib, 768) });
  return measureLargeStores(systems, options);
}

async function measureOld(etcdLoad: EtcdLoad | null): Promise<TrialSeries[]> {
  await startSynod(etcdLoad);
  return measureOldMembers(systems, options);
}

async function measureEtcdApi(etcdLoad: EtcdLoad): ReturnType<typeof compareEtcdApi> {
  await startSynod(etcdLoad, { etcdPort: true });
  return compareEtcdApi(systems, options);
}

function report(results: Results, text: string): void {
  mkdirSync(RESULTS_DIRECTORY, { recursive: true });
  const file = join(RESULTS_DIRECTORY, `${results.startedAt.replaceAll(":", "-")}.json`);
  writeFileSync(file, `${JSON.stringify(results, null, 2)}\n`);
  say(`\n${text}\nResults: ${file}`);
  for (const [name, panels] of chartsOf(results)) {
    const chart = file.replace(/\.json$/, `-${name}.svg`);
    writeFileSync(chart, drawChart(panels));
    say(`Chart: ${chart}`);
  }
}

function say(text: string): void {
  process.stdout.write(`${text}\n`);
}

async function stopSystems(): Promise<void> {
  await Promise.allSettled([...systems, slow].map((system) => system.stop()));
}

function end(): Promise<void> {
  ending ??= (async () => {
    await stopSystems();
    await load.stop();
    rmSync(directory, { recursive: true, force: true });
  })();
  return ending;
}
