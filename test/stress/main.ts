import { rmSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { splitEndpoints } from "../../src/client/endpoint.ts";
import { SeededRandom } from "../../src/simulation/scenario/seeded-random.ts";
import { HISTORY_DIRECTORY } from "../harness/paths.ts";
import type { Attack } from "./attack.ts";
import { findCluster, startCluster } from "./cluster.ts";
import { type StateName, STATES } from "./states.ts";
import { StressRun } from "./stress-run.ts";

const USAGE = `npm run check stress -- [options]
  --minutes M           duration of the rounds (default 2); each flood then takes M seconds
  --seed S              seed of the requests (default: from the time)
  --ttl-ms T            TTL of the neighbour's lock (default 10000); its writes may take twice as long
  --replay JSON         send one attack that an earlier run has printed
  --endpoints URL,...   attack these members instead of a local cluster; this compacts their history
  --etcd URL,...        their etcd ports, in the same order
  --restart COMMAND     a shell command that restarts the member $MEMBER
Exit code: 0 nothing was harmed, 1 something was, 2 the run could not start.`;

const LONGEST_ROUND_MS = 60_000;
const FLOOD_MS_PER_MINUTE = 1_000;
const DIRECTORY = join(HISTORY_DIRECTORY, `stress-${process.pid}`);

const print = (...lines: string[]): void => void process.stdout.write(`${lines.join("\n")}\n`);

async function main(): Promise<number> {
  const text = { type: "string" } as const;
  const options = {
    minutes: text,
    seed: text,
    "ttl-ms": text,
    replay: text,
    endpoints: text,
    etcd: text,
    restart: text,
  };
  const { values } = parseArgs({ options });
  const [minutes, seed] = [Number(values.minutes ?? 2), Number(values.seed ?? Date.now() % 1_000_000_000)];
  const ttlMs = Number(values["ttl-ms"] ?? 10_000);
  if (!(minutes > 0 && ttlMs > 0 && Number.isInteger(seed)))
    throw new Error("--minutes, --seed and --ttl-ms take numbers.");
  const replay = values.replay === undefined ? null : (JSON.parse(values.replay) as Attack);
  const cluster = await (values.endpoints === undefined
    ? startCluster(DIRECTORY)
    : findCluster(splitEndpoints(values.endpoints), splitEndpoints(values.etcd ?? ""), values.restart));
  const run = new StressRun(cluster, ttlMs);
  const floods = replay === null && values.endpoints === undefined;
  const harm = await (replay === null ? attackEachState(run, seed, minutes) : run.replay(replay))
    .then(() => run.tidy())
    .then(() => (floods ? run.floodWithEachUnit(minutes * FLOOD_MS_PER_MINUTE) : undefined))
    .catch((error: Error) => error);
  print("Answers:", ...[...run.outcomes].map(([name, count]) => `  ${name}: ${count}`).sort(), ...(await run.close()));
  await cluster.close();
  if (harm === undefined) {
    rmSync(DIRECTORY, { recursive: true, force: true });
    print("PASSED: no member crashed or hung, and the neighbour kept its lock and its writes.");
    return 0;
  }
  print(`FAILED: ${harm.message}`, "The last attacks, the newest first:");
  print(...run.recent.toReversed().map((attack) => `  npm run check stress -- --replay '${JSON.stringify(attack)}'`));
  if (values.endpoints === undefined) print(`The logs of the members are in ${DIRECTORY}.`);
  return 1;
}

async function attackEachState(run: StressRun, seed: number, minutes: number): Promise<void> {
  print(`Seed ${seed}.`);
  const random = new SeededRandom(seed);
  const states = Object.keys(STATES) as StateName[];
  const rounds = Math.max(states.length, Math.ceil((minutes * 60_000) / LONGEST_ROUND_MS));
  const endMs = performance.now() + minutes * 60_000;
  for (let round = 0; round < rounds; round++) {
    const state = states[(Math.abs(seed) + round) % states.length] as StateName;
    print(...(await run.round(state, random.fork(), (endMs - performance.now()) / (rounds - round))));
  }
}

process.exitCode = await main().catch((error: Error) => {
  print(error.message, USAGE);
  return 2;
});
