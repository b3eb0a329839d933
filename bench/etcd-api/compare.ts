import { median } from "../load/latencies.ts";
import { progress } from "../measure.ts";
import type { BenchOptions } from "../options.ts";
import { goalCell, MISSING, section } from "../report/report.ts";
import type { Results } from "../report/results.ts";
import { runBenchmarkTool } from "../systems/etcd-benchmark.ts";
import { base64, call } from "../systems/etcd-http.ts";
import type { System } from "../systems/system.ts";
import { VALUE_BYTES } from "../workloads.ts";
import { startEchoServer } from "./echo-server.ts";
import { API_ROWS, type ApiRow, RANGE_KEY } from "./rows.ts";

interface Target {
  readonly name: string;
  /** The leader comes first, so a single client talks to the leader in both systems. */
  readonly urls: readonly string[];
  cpuSeconds(): number;
}

interface Round {
  readonly target: string;
  readonly opsPerSecond: number;
  readonly p99Ms: number;
  readonly cpuMicros: number;
}

interface ApiComparison {
  /** The medians as Markdown. */
  readonly text: string;
  readonly ratios: Results["etcdApi"];
}

const HEADINGS = [
  "Command and clients",
  "synod",
  "etcd",
  "echo",
  "synod / etcd",
  "goal",
  "synod p99 ms",
  "etcd p99 ms",
  "synod CPU µs",
  "etcd CPU µs",
];

/** Runs etcd's tool against the systems in turn. Throws if a request fails. */
export async function compareEtcdApi(systems: readonly System[], options: BenchOptions): Promise<ApiComparison> {
  const stores = await Promise.all(systems.map(prepare));
  const server = await startEchoServer();
  const echo: Target = { name: "echo", urls: [server.url], cpuSeconds: () => 0 };
  const table = [HEADINGS];
  const ratios: Record<string, number> = {};
  const warm = new Set<ApiRow>();
  try {
    for (const row of API_ROWS.filter(({ id }) => !options.etcdApi || options.only.has(id))) {
      const targets = row.echo && options.etcdApi ? [...stores, echo] : stores;
      // One client sends too few requests to get the code compiled.
      const warmUp = API_ROWS.find(({ id }) => id === row.id.replace(/\d+$/, "100")) ?? row;
      if (!warm.has(warmUp)) for (const target of targets) await measure(warmUp, target, options.scale);
      warm.add(warmUp);
      const rounds: Round[] = [];
      for (let round = 0; round < options.rounds; round++) {
        for (const target of targets) rounds.push(await measure(row, target, options.scale));
      }
      progress(`${row.id}: ${rounds.map((each) => `${each.target} ${Math.round(each.opsPerSecond)}/s`).join(", ")}`);
      const ratio = medianOf(rounds, "synod", "opsPerSecond") / medianOf(rounds, "etcd", "opsPerSecond");
      if (!Number.isNaN(ratio)) ratios[row.id] = ratio;
      table.push(cells(row, rounds, ratio));
    }
  } finally {
    await server.close();
  }
  const text = [
    section("etcd's API (requests per second; events per second for watch)", table),
    ...systems.map((system) => `Memory per member of ${system.name}: ${system.memoryMib().join(", ")} MiB`),
  ].join("\n\n");
  return { text, ratios };
}

async function prepare(system: System): Promise<Target> {
  const urls = system.etcdUrls();
  const leader = urls[system.members.indexOf(await system.leader())] as string;
  await call(leader, "/v3/kv/put", { key: base64(RANGE_KEY), value: base64("v".repeat(VALUE_BYTES)) });
  return { name: system.name, urls: [...new Set([leader, ...urls])], cpuSeconds: () => system.cpuSeconds() };
}

async function measure(row: ApiRow, target: Target, scale: number): Promise<Round> {
  const requests = Math.ceil(row.requests * scale);
  const urls = target.urls.slice(0, row.clients);
  const cpu = target.cpuSeconds();
  const result = await runBenchmarkTool([...row.args(requests), "--precise", `--endpoints=${urls.join(",")}`]);
  if (result.failures > 0) throw new Error(`${result.failures} requests of ${row.id} failed on ${target.name}.`);
  return {
    ...result,
    target: target.name,
    cpuMicros: ((target.cpuSeconds() - cpu) * 1e6) / requests / row.opsPerRequest,
  };
}

function medianOf(rounds: readonly Round[], target: string, key: Exclude<keyof Round, "target">): number {
  const own = rounds.filter((round) => round.target === target);
  return own.length === 0 ? NaN : median(own.map((round) => round[key]));
}

function cells(row: ApiRow, rounds: readonly Round[], ratio: number): string[] {
  const text = (number: number, digits: number): string => (Number.isNaN(number) ? MISSING : number.toFixed(digits));
  return [
    row.id,
    ...["synod", "etcd", "echo"].map((target) => text(medianOf(rounds, target, "opsPerSecond"), 0)),
    text(ratio, 2),
    goalCell(`≥ ${row.minRatio}`, Number.isNaN(ratio) ? null : ratio >= row.minRatio),
    // The tool does not measure how long an event takes to arrive.
    ...["synod", "etcd"].map((target) =>
      row.opsPerRequest > 1 ? MISSING : text(medianOf(rounds, target, "p99Ms"), 1),
    ),
    ...["synod", "etcd"].map((target) => text(medianOf(rounds, target, "cpuMicros"), 0)),
  ];
}
