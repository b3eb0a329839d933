import { median } from "../load/latencies.ts";
import { ALL_TRIALS, LEADER_FAILURES, type Workload, WORKLOADS } from "../workloads.ts";
import type { Measurement } from "../systems/system.ts";
import type { Results, Series } from "./results.ts";
import { describeSetting } from "./setting.ts";

export const MISSING = "–";

/** The results as Markdown. All values are medians over the rounds, except those called "worst". */
export function formatResults(results: Results): string {
  const sections = [
    describeSetting(results),
    section("Throughput (operations per second)", throughputTable(results)),
    section("Latency (ms)", latencyTable(results)),
    section("fdatasync calls (per second and member)", syncTable(results)),
    section("CPU time of all members for one operation (µs)", cpuTable(results)),
    section("Watches, locks, a large store and old members", trialTable(results)),
    section("Interruption of writes after a signal to the leader (ms)", interruptionTable(results)),
    ...Object.entries(results.memoryMib).map(
      ([system, members]) => `Memory per member of ${system}: ${members.join(", ")} MiB`,
    ),
    ...Object.entries(results.verified).map(([system, summary]) => `Verified ${system}: ${summary}`),
  ];
  return `${sections.filter((text) => text !== "").join("\n\n")}\n`;
}

export function section(title: string, rows: readonly (readonly string[])[]): string {
  return rows.length <= 1 ? "" : `## ${title}\n\n${table(rows)}`;
}

export function table([headings = [], ...rows]: readonly (readonly string[])[]): string {
  const widths = headings.map((heading, column) =>
    Math.max(heading.length, ...rows.map((row) => row[column]?.length ?? 0)),
  );
  const line = (cells: readonly string[]): string => {
    const padded = cells.map((cell, column) =>
      column === 0 ? cell.padEnd(widths[column] ?? 0) : cell.padStart(widths[column] ?? 0),
    );
    return `| ${padded.join(" | ")} |`;
  };
  const rule = widths.map((width, column) => (column === 0 ? "-".repeat(width) : `${"-".repeat(width - 1)}:`));
  return [line(headings), line(rule), ...rows.map(line)].join("\n");
}

function throughputTable(results: Results): string[][] {
  const rows = measured(results).map(({ workload, synod, etcd }) => {
    const ratio = etcd === null ? null : synod.opsPerSecond / etcd.opsPerSecond;
    const goal = workload.minRatio;
    return [
      workload.title,
      perSecond(synod),
      perSecond(etcd),
      ratio?.toFixed(2) ?? MISSING,
      goal === null ? MISSING : goalCell(`≥ ${goal}`, ratio === null ? null : ratio >= goal),
    ];
  });
  return [["Workload", "synod", "etcd", "synod / etcd", "goal"], ...rows];
}

function latencyTable(results: Results): string[][] {
  const rows = measured(results).map(({ workload, synod, etcd }) => [
    workload.title,
    synod.p50Ms.toFixed(2),
    etcd?.p50Ms.toFixed(2) ?? MISSING,
    synod.p99Ms.toFixed(2),
    etcd?.p99Ms.toFixed(2) ?? MISSING,
    etcd === null ? MISSING : (synod.p99Ms / etcd.p99Ms).toFixed(2),
  ]);
  return [["Workload", "synod p50", "etcd p50", "synod p99", "etcd p99", "p99 synod / etcd"], ...rows];
}

function syncTable(results: Results): string[][] {
  const rows = measured(results).map(({ workload, synod, etcd }) => [
    workload.title,
    synod.syncsPerSecond.toFixed(0),
    etcd?.syncsPerSecond.toFixed(0) ?? MISSING,
  ]);
  return [["Workload", "synod", "etcd"], ...rows];
}

function cpuTable(results: Results): string[][] {
  const rows = measured(results).map(({ workload, synod, etcd }) => [
    workload.title,
    synod.cpuMicros.toFixed(0),
    etcd?.cpuMicros.toFixed(0) ?? MISSING,
    etcd === null ? MISSING : (synod.cpuMicros / etcd.cpuMicros).toFixed(2),
  ]);
  return [["Workload", "synod", "etcd", "synod / etcd"], ...rows];
}

function trialTable({ trials }: Results): string[][] {
  const rows = ALL_TRIALS.flatMap(({ id, title, unit, goal }) => {
    const resultOf = (column: string): number | null => {
      const results = trials.find((series) => series.trial === id && series.column === column)?.results ?? [];
      return results.length === 0 ? null : median(results);
    };
    const [synod, etcd] = [resultOf("synod"), resultOf("etcd")];
    if (synod === null) return [];
    const ratio = etcd === null ? null : synod / etcd;
    const [text, isReached] =
      "atLeast" in goal
        ? [`≥ ${goal.atLeast}`, ratio === null ? null : ratio >= goal.atLeast]
        : [`≤ ${goal.atMost}`, ratio === null ? null : ratio <= goal.atMost];
    return [[title, unit, rounded(synod), rounded(etcd), ratio?.toFixed(2) ?? MISSING, goalCell(text, isReached)]];
  });
  return [["Trial", "unit", "synod", "etcd", "synod / etcd", "goal"], ...rows];
}

function rounded(value: number | null): string {
  if (value === null) return MISSING;
  return value < 100 ? value.toPrecision(3) : Math.round(value).toLocaleString("en");
}

function interruptionTable({ gaps }: Results): string[][] {
  const rows = LEADER_FAILURES.flatMap((failure) => {
    const gapsOf = (column: string): readonly number[] =>
      gaps.find((series) => series.failure === failure.id && series.column === column)?.gapsMs ?? [];
    const [synod, etcd] = [gapsOf("synod"), gapsOf("etcd")];
    if (synod.length === 0) return [];
    const ratio = etcd.length === 0 ? null : median(synod) / median(etcd);
    return [
      [
        failure.title,
        ...medianAndWorst(synod),
        ...medianAndWorst(etcd),
        ratio?.toFixed(2) ?? MISSING,
        goalCell(`≤ ${failure.maxRatio}`, ratio === null ? null : ratio <= failure.maxRatio),
      ],
    ];
  });
  return [["Signal", "synod", "worst", "etcd", "worst", "synod / etcd", "goal"], ...rows];
}

function medianAndWorst(gapsMs: readonly number[]): [string, string] {
  return gapsMs.length === 0 ? [MISSING, MISSING] : [median(gapsMs).toFixed(0), Math.max(...gapsMs).toFixed(0)];
}

export function goalCell(goal: string, isReached: boolean | null): string {
  return isReached === false ? `${goal} (missed)` : goal;
}

type Medians = Omit<Measurement, "failures">;

interface MeasuredWorkload {
  readonly workload: Workload;
  readonly synod: Medians;
  readonly etcd: Medians | null;
}

function measured(results: Results): MeasuredWorkload[] {
  return WORKLOADS.flatMap((workload) => {
    const synod = mediansOf(results, workload, "synod");
    if (synod === null) return [];
    return [{ workload, synod, etcd: mediansOf(results, workload, "etcd") }];
  });
}

function mediansOf({ series }: Results, workload: Workload, column: Series["column"]): Medians | null {
  const rounds = series.find((each) => each.workload === workload.id && each.column === column)?.rounds;
  if (rounds === undefined || rounds.length === 0) return null;
  const medianOf = (field: keyof Medians): number => median(rounds.map((round) => round[field]));
  return {
    opsPerSecond: medianOf("opsPerSecond"),
    p50Ms: medianOf("p50Ms"),
    p99Ms: medianOf("p99Ms"),
    syncsPerSecond: medianOf("syncsPerSecond"),
    cpuMicros: medianOf("cpuMicros"),
  };
}

function perSecond(medians: Medians | null): string {
  return medians === null ? MISSING : Math.round(medians.opsPerSecond).toLocaleString("en");
}
