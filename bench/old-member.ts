import { execFileSync } from "node:child_process";
import { tmpdir } from "node:os";
import { setTimeout as pause } from "node:timers/promises";
import { restartFollower } from "./large-store.ts";
import { progress } from "./measure.ts";
import type { BenchOptions } from "./options.ts";
import type { TrialSeries } from "./report/results.ts";
import { residentMib, writtenBytes } from "./systems/process-facts.ts";
import type { System } from "./systems/system.ts";
import {
  FLOOD,
  FLOOD_TRIALS,
  IDLE_TRIAL,
  OLD_MEMBER_PUTS,
  OLD_MEMBER_TRIALS,
  PUT_100,
  RESTART_TRIALS,
  type Trial,
} from "./workloads.ts";

type Round = Partial<Record<(typeof OLD_MEMBER_TRIALS)[number]["id"], number>>;

const IDLE_MS = 5_000;

/** Gives new clusters a past. Then it lets them rest, restarts a member of each, and floods them. */
export async function measureOldMembers(
  systems: readonly System[],
  { trialRounds, only, scale }: BenchOptions,
): Promise<TrialSeries[]> {
  const rounds: (Round & { readonly system: System })[] = [];
  const selects = (trials: readonly Trial[]): boolean => trials.some(({ id }) => only.has(id));
  const run = async (system: System, times: number, measure: (system: System, scale: number) => Promise<Round>) => {
    for (let count = 0; count < times; count++) {
      const round = await measure(system, scale);
      for (const [id, result] of Object.entries(round)) progress(`${id}, ${system.name}: ${result.toFixed(1)}`);
      rounds.push({ ...round, system });
    }
  };
  for (const system of systems) await system.measure(PUT_100, Math.ceil(OLD_MEMBER_PUTS * scale));
  if (selects([IDLE_TRIAL])) await Promise.all(systems.map((system) => run(system, trialRounds, rest)));
  if (selects(RESTART_TRIALS)) for (const system of systems) await run(system, trialRounds, restart);
  if (selects(FLOOD_TRIALS)) for (const system of systems) await run(system, 1, flood);
  return OLD_MEMBER_TRIALS.filter(({ id }) => only.has(id)).flatMap(({ id }) =>
    systems.map((system) => ({
      trial: id,
      column: system.name,
      results: rounds.filter((round) => round.system === system).flatMap((round) => round[id] ?? []),
    })),
  );
}

/** It ignores the scale, because Linux counts CPU time in steps of 10 ms. */
async function rest(system: System): Promise<Round> {
  const before = system.cpuSeconds();
  await pause(IDLE_MS);
  return { idle: ((system.cpuSeconds() - before) * 1e6) / IDLE_MS };
}

async function restart(system: System): Promise<Round> {
  const { member, seconds } = await restartFollower(system);
  return { "old-restart": seconds, "old-memory": residentMib(system.pidOf(member), "VmHWM") };
}

function written(): number {
  execFileSync("sync");
  return writtenBytes(tmpdir());
}

async function flood(system: System, scale: number): Promise<Round> {
  const before = written();
  const { ops, seconds, pauseMs } = await system.flood(Math.ceil(FLOOD.durationMs * scale));
  const bytes = (written() - before) / system.members.length;
  // A late snapshot must not count for the next system.
  await system.stop();
  return { "flood-rate": ops / seconds, ...(bytes > 0 && { "flood-bytes": bytes / ops }), "flood-pause": pauseMs };
}
