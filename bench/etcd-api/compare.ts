import { median } from "../load/latencies.ts";
import { progress } from "../measure.ts";
import type { BenchOptions } from "../options.ts";
import { goalCell, MISSING, section } from "../report/report.ts";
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

/** Runs etcd's tool against the systems in turn. Returns the medians as Markdown. Throws if a request fails. */
export async function compareEtcdApi(systems: readonly System[], options: BenchOptions): Promise<string> {
  const stores = await Promise.all(systems.map(prepare));
  const server = await startEchoServer();
  const echo: Target = { name: "echo", urls: [server.url], cpuSeconds: () => 0 };
  const table = [HEADINGS];
  const warm = new Set<ApiRow>();
  try {
    for (const row of API_ROWS.filter(({ id }) => options.only.has(id))) {
      const targets = row.echo ? [...stores, echo] : stores;
      // One client sends too few requests to get the code compiled.
      const warmUp = API_ROWS.find(({ id }) => id === row.id.replace(/\d+$/, "100")) ?? row;
      if (!warm.has(warmUp)) for (const target of targets) await measure(warmUp, target, options.scale);
      warm.add(warmUp);
      const rounds: Round[] = [];
      for (let round = 0; round < options.rounds; round++) {
        for (const target of targets) rounds.push(await measure(row, target, options.scale));
      }
      progress(`${row.id}: ${rounds.map((each) => `${each.target} ${Math.round(each.opsPerSecond)}/s`).join(", ")}`);
      table.push(cells(row, rounds));
    }
  } finally {
    await server.close();
  }
  return [
    section("etcd's API (requests per second; events per second for watch)", table),
    ...systems.map((system) => `Memory per member of ${system.name}: ${system.memoryMib().join(", ")} MiB`),
  ].join("\n\n");
}

async function prepare(system: System): Promise<Target> {
  const urls = system.etcdUrls();
  const leader = urls[system.members.indexOf(await system.leader())] as string;
  await call(leader, "/v3/kv/put", { key: base64(RANGE_KEY), value: base64("v".repeat(VALUE_BYTES)) });
  return { name: system.name, urls: [...new Set([leader, ...urls])], cpuSeconds: () => system.cpuSeconds() };
}

async function measure(row: ApiRow, target: Target, scale: number): Promise<Round> {
  const requests = Math.ceil(row.requests * scale);
  const cpu = target.cpuSeconds();
  const result = await runBenchmarkTool([...row.args(requests), "--precise", `--endpoints=${target.urls.join(",")}`]);
  if (result.failures > 0) throw new Error(`${result.failures} requests of ${row.id} failed on ${target.name}.`);
  return {
    ...result,
    target: target.name,
    cpuMicros: ((target.cpuSeconds() - cpu) * 1e6) / requests / row.opsPerRequest,
  };
}

function cells(row: ApiRow, rounds: readonly Round[]): string[] {
  const value = (target: string, key: Exclude<keyof Round, "target">): number => {
    const own = rounds.filter((round) => round.target === target);
    return own.length === 0 ? NaN : median(own.map((round) => round[key]));
  };
  const text = (number: number, digits: number): string => (Number.isNaN(number) ? MISSING : number.toFixed(digits));
  const ratio = value("synod", "opsPerSecond") / value("etcd", "opsPerSecond");
  return [
    row.id,
    ...["synod", "etcd", "echo"].map((target) => text(value(target, "opsPerSecond"), 0)),
    text(ratio, 2),
    goalCell(`≥ ${row.minRatio}`, Number.isNaN(ratio) ? null : ratio >= row.minRatio),
    // The tool does not measure how long an event takes to arrive.
    ...["synod", "etcd"].map((target) => (row.opsPerRequest > 1 ? MISSING : text(value(target, "p99Ms"), 1))),
    ...["synod", "etcd"].map((target) => text(value(target, "cpuMicros"), 0)),
  ];
}
