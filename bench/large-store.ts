import { setTimeout as pause } from "node:timers/promises";
import { roundsOf } from "./rounds.ts";
import type { System } from "./systems/system.ts";
import { LARGE_STORE_KEYS, type LARGE_STORE_TRIALS, type Workload } from "./workloads.ts";

type TrialId = (typeof LARGE_STORE_TRIALS)[number]["id"];

const PAGES: Workload = {
  id: "page",
  title: "",
  op: "page",
  clients: 10,
  connections: 10,
  target: "leader",
  ops: 300,
  minRatio: null,
};
const PAUSE_MS = 5;

/** Puts the keys of a large store, and returns the results of its trials. */
export async function measureLargeStore(
  system: System,
  { scale, rounds }: { readonly scale: number; readonly rounds: number },
): Promise<Record<TrialId, number[]>> {
  await system.fill(LARGE_STORE_KEYS * scale);
  const memory = Math.max(...system.memoryMib());
  const pages = await roundsOf(system, PAGES, scale);
  const results: Record<TrialId, number[]> = { page: [], memory: [memory], restart: [] };
  for (let round = 1; round <= rounds; round++) {
    results.page.push((await pages()).opsPerSecond);
    results.restart.push((await restartFollower(system)).seconds);
  }
  return results;
}

/** Kills a follower and starts it again. Returns the seconds from the start until it serves a write. */
export async function restartFollower(system: System): Promise<{ member: string; seconds: number }> {
  const leader = await system.leader();
  const follower = system.members.find((member) => member !== leader) as string;
  await system.signal(follower, "SIGKILL");
  const startedMs = performance.now();
  const revived = system.revive(follower);
  while (!(await serves(system, follower))) await pause(PAUSE_MS);
  const seconds = (performance.now() - startedMs) / 1_000;
  await revived;
  return { member: follower, seconds };
}

async function serves(system: System, member: string): Promise<boolean> {
  const writer = await system.writer(member).catch(() => null);
  const served = (await writer?.write("restarted")) === true;
  writer?.close();
  return served;
}
