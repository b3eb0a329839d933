import { measureGap } from "./gap/gap.ts";
import { measureLargeStore } from "./large-store.ts";
import type { BenchOptions } from "./options.ts";
import type { GapSeries, Round, Series, TrialSeries } from "./report/results.ts";
import { roundsOf, WARM_UP_SHARE } from "./rounds.ts";
import type { System } from "./systems/system.ts";
import { RUN_TRIAL } from "./trials.ts";
import { LARGE_STORE_TRIALS, LEADER_FAILURES, PUT_100, TRIALS, type Workload } from "./workloads.ts";

/** Alternates between the systems after each round, so that other work on the machine affects all of them. */
export async function measureThroughput(
  systems: readonly System[],
  workloads: readonly Workload[],
  { rounds, only, scale }: BenchOptions,
): Promise<Series[]> {
  const all: Series[] = [];
  // In a process that has just started, a short round would also measure the compiler.
  if (workloads.some(({ id }) => only.has(id)))
    for (const system of systems) await system.measure(PUT_100, Math.ceil(PUT_100.ops * scale));
  for (const workload of workloads.filter(({ id }) => only.has(id))) {
    const measured = [];
    for (const system of systems)
      measured.push({ system, next: await roundsOf(system, workload, scale), results: [] as Round[] });
    for (let round = 1; round <= rounds; round++) {
      for (const { system, next, results } of measured) {
        const result = await next();
        results.push(result);
        progress(
          `${workload.id}, round ${round} of ${rounds}, ${system.name}: ${result.opsPerSecond.toFixed(0)} ops/s, p99 ${result.p99Ms.toFixed(2)} ms`,
        );
      }
    }
    for (const { system, results } of measured)
      all.push({ workload: workload.id, column: system.name, rounds: results });
  }
  return all;
}

export async function measureTrials(
  systems: readonly System[],
  { trialRounds, only, scale }: BenchOptions,
): Promise<TrialSeries[]> {
  const all: TrialSeries[] = [];
  for (const { id, unit } of TRIALS.filter(({ id }) => only.has(id))) {
    const measured = systems.map((system) => ({ system, results: [] as number[] }));
    // A search consists of many rounds, and its first ones warm the system up.
    const isSearch = id === "watch-rate";
    const rounds = isSearch ? 1 : trialRounds;
    if (!isSearch) for (const { system } of measured) await RUN_TRIAL[id](system, scale * WARM_UP_SHARE);
    for (let round = 1; round <= rounds; round++) {
      for (const { system, results } of measured) {
        const cpu = system.cpuSeconds();
        const result = await RUN_TRIAL[id](system, scale);
        results.push(result);
        const used = `the members used ${(system.cpuSeconds() - cpu).toFixed(1)} s of CPU time`;
        progress(`${id}, round ${round} of ${rounds}, ${system.name}: ${result.toFixed(1)} ${unit}, ${used}`);
      }
    }
    all.push(...measured.map(({ system, results }) => ({ trial: id, column: system.name, results })));
  }
  return all;
}

export async function measureLargeStores(
  systems: readonly System[],
  { trialRounds, only, scale }: BenchOptions,
): Promise<TrialSeries[]> {
  const all: TrialSeries[] = [];
  for (const system of systems) {
    const measured = await measureLargeStore(system, { scale, rounds: trialRounds });
    for (const { id, unit } of LARGE_STORE_TRIALS.filter(({ id }) => only.has(id))) {
      const results = measured[id];
      progress(`${id}, ${system.name}: ${results.map((result) => result.toFixed(1)).join(", ")} ${unit}`);
      all.push({ trial: id, column: system.name, results });
    }
  }
  return all;
}

export async function measureGaps(systems: readonly System[], { gapRounds, only }: BenchOptions): Promise<GapSeries[]> {
  const all: GapSeries[] = [];
  for (const failure of LEADER_FAILURES.filter(({ id }) => only.has(id))) {
    const measured = systems.map((system) => ({ system, gapsMs: [] as number[] }));
    const rounds = gapRounds ?? failure.rounds;
    for (let round = 1; round <= rounds; round++) {
      for (const { system, gapsMs } of measured) {
        const gapMs = await measureGap(system, failure.signal);
        gapsMs.push(gapMs);
        progress(`${failure.id}, round ${round} of ${rounds}, ${system.name}: ${gapMs.toFixed(0)} ms without writes`);
      }
    }
    for (const { system, gapsMs } of measured) all.push({ failure: failure.id, column: system.name, gapsMs });
  }
  return all;
}

/** Reports progress on stderr, so that stdout has only the results. */
export function progress(line: string): void {
  process.stderr.write(`${line}\n`);
}
