import { median } from "../load/latencies.ts";
import {
  FLOOD_TRIALS,
  IDLE_TRIAL,
  LARGE_STORE_TRIALS,
  LEADER_FAILURES,
  RESTART_TRIALS,
  type Trial,
  TRIALS,
  WORKLOADS,
} from "../workloads.ts";
import type { Results } from "./results.ts";

/** The medians of both systems in one measurement. */
export interface Comparison {
  readonly title: string;
  readonly unit: string;
  readonly better: "more" | "less";
  readonly synod: number;
  readonly etcd: number;
}

export interface Panel {
  readonly title: string;
  readonly rows: readonly Comparison[];
}

type Rounds = (column: "synod" | "etcd") => readonly number[] | undefined;

/** A smaller ratio than this is within the noise between two runs. */
const TIE = 1.2;

/** The panels of each chart, by its name. They have every row that both systems ran, whoever won it. */
export function chartsOf(results: Results): [name: string, panels: Panel[]][] {
  const failover = LEADER_FAILURES.flatMap(({ id, title }) =>
    compare({ title, unit: "ms", better: "less" }, (column) => {
      return results.gaps.find((each) => each.failure === id && each.column === column)?.gapsMs;
    }),
  );
  const memory = compare({ title: "a member after these loads", unit: "MiB", better: "less" }, (column) => {
    return results.memoryMib[column];
  });
  const charts = {
    overview: [
      { title: "Pause of writes when the leader fails", rows: failover },
      { title: "Throughput", rows: workloads(results, "opsPerSecond") },
      { title: "Memory", rows: memory },
    ],
    latency: [{ title: "Latency, 99th percentile", rows: workloads(results, "p99Ms") }],
    costs: [
      { title: "CPU time", rows: [...cpuTimes(results), ...trials(results, [IDLE_TRIAL])] },
      { title: "A flood of 1 KiB puts", rows: trials(results, FLOOD_TRIALS) },
      { title: "A restart after 100,000 puts", rows: trials(results, RESTART_TRIALS) },
    ],
    coordination: [
      { title: "Watches and locks", rows: trials(results, TRIALS) },
      { title: "A large store", rows: trials(results, LARGE_STORE_TRIALS) },
    ],
  };
  return Object.entries(charts).flatMap(([name, all]) => {
    const panels = all.filter(({ rows }) => rows.length > 0);
    return panels.length === 0 ? [] : [[name, panels] as [string, Panel[]]];
  });
}

/** Who is better, and by what factor. */
export function verdictOf({ synod, etcd, better }: Comparison): { winner: "synod" | "etcd" | "tie"; text: string } {
  const ratio = Math.max(synod, etcd) / Math.min(synod, etcd);
  if (!(ratio >= TIE)) return { winner: "tie", text: "about equal" };
  const winner = synod > etcd === (better === "more") ? "synod" : "etcd";
  return { winner, text: `${winner}, ${ratio.toFixed(ratio < 10 ? 1 : 0)}×` };
}

/** Three digits are more than two runs agree on. */
export function amount(value: number, unit: string): string {
  return `${value.toLocaleString("en", { maximumSignificantDigits: value < 100 ? 2 : 3 })} ${unit}`;
}

const KINDS = {
  opsPerSecond: { unit: "ops/s", better: "more" },
  p99Ms: { unit: "ms", better: "less" },
  cpuMicros: { unit: "µs", better: "less" },
  leaderCpuMicros: { unit: "µs", better: "less" },
} as const;

export function workloads({ series }: Results, field: keyof typeof KINDS, list = WORKLOADS): Comparison[] {
  return list.flatMap(({ id, title }) =>
    compare({ title, ...KINDS[field] }, (column) =>
      series.find((each) => each.workload === id && each.column === column)?.rounds.map((round) => round[field]),
    ),
  );
}

function cpuTimes(results: Results): Comparison[] {
  return WORKLOADS.filter(({ id }) => id === "put-100" || id === "read-100").flatMap((workload) => [
    ...workloads(results, "leaderCpuMicros", [{ ...workload, title: `a ${workload.op}, the leader` }]),
    ...workloads(results, "cpuMicros", [{ ...workload, title: `a ${workload.op}, all members` }]),
  ]);
}

function trials(results: Results, list: readonly Trial[]): Comparison[] {
  return list.flatMap(({ id, title, unit, goal }) =>
    compare({ title, unit, better: "atLeast" in goal ? "more" : "less" }, (column) => {
      return results.trials.find((each) => each.trial === id && each.column === column)?.results;
    }),
  );
}

function compare(row: Omit<Comparison, "synod" | "etcd">, roundsOf: Rounds): Comparison[] {
  const [synod = [], etcd = []] = [roundsOf("synod"), roundsOf("etcd")];
  return synod.length === 0 || etcd.length === 0 ? [] : [{ ...row, synod: median(synod), etcd: median(etcd) }];
}
