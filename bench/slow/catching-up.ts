import { setTimeout as pause } from "node:timers/promises";
import { base64, call } from "../systems/etcd-http.ts";
import type { System } from "../systems/system.ts";
import { waitFor } from "../systems/wait.ts";
import type { Figure, Measure, Setup } from "./row.ts";
import { MIB_VALUE, writeUntil } from "./writers.ts";

const ROUND_TRIP_MS = 60;
const QUIET_MS = 6_000;
const TIMEOUT_MS = 180_000;
/** It is written after all large values, so a member that has it has caught up. */
const LAST_KEY = "last";

/**
 * A follower comes back after it has missed 50 MiB in 800 puts. The time begins when its process listens. After an
 * election, the leader does not know what the follower lacks, and may have to read the entries from its disk.
 */
export function catchUp({ afterElection }: { readonly afterElection: boolean }): Measure {
  return async (setup) => {
    const { system, scale } = setup;
    const leader = await system.leader();
    const follower = system.members.find((member) => member !== leader) as string;
    await system.signal(follower, "SIGKILL");
    await fill(system, leader, 800 * scale, "v".repeat(64 * 1024));
    if (afterElection) {
      await system.signal(leader, "SIGKILL");
      await system.restart(leader);
      await untilCaughtUp(system, leader, { serializable: false });
    }
    return besideWrites(setup, leader, async () => {
      await system.restart(follower);
      return timeOf(() => untilCaughtUp(system, follower));
    });
  };
}

/** A fourth member joins a cluster with 500 MiB. The time includes its start and its promotion to a voter. */
export const join: Measure = async (setup) => {
  const { system, scale } = setup;
  const leader = await system.leader();
  await fill(system, leader, 500 * scale, MIB_VALUE);
  return besideWrites(setup, leader, () => timeOf(async () => untilCaughtUp(system, await system.add())));
};

async function fill(system: System, member: string, puts: number, large: string): Promise<void> {
  const writer = await system.writer(member);
  const put = async (key: string, value: string): Promise<void> => {
    if (!(await writer.write(value, key))) throw new Error(`the put of ${key} failed`);
  };
  for (let index = 0; index < puts; index++) await put(`state-${index}`, large);
  await put(LAST_KEY, "");
  writer.close();
}

/** Measures small writes at `member`, first alone and then during `task`, which returns its own time. */
async function besideWrites(
  { system, network }: Setup,
  member: string,
  task: () => Promise<number>,
): Promise<Figure[]> {
  network.conditions = { roundTripMs: ROUND_TRIP_MS };
  await p99Until(system, member, pause(QUIET_MS / 3));
  const quietMs = await p99Until(system, member, pause(QUIET_MS));
  const running = task();
  const [tookMs, busyMs] = await Promise.all([running, p99Until(system, member, running)]);
  return [
    { title: "time to catch up, ms", value: tookMs, goal: { atMost: 1.5, ofEtcd: true } },
    { title: "p99 of other writes, ms", value: busyMs, goal: { atMost: 2 * quietMs } },
  ];
}

/** The p99 of small writes until `end` settles. A write that fails counts as endless. */
async function p99Until(system: System, member: string, end: Promise<unknown>): Promise<number> {
  const { timesMs } = await writeUntil(system, member, "small", end);
  return timesMs.sort((a, b) => a - b)[Math.floor(timesMs.length * 0.99)] ?? NaN;
}

async function untilCaughtUp(system: System, member: string, { serializable = true } = {}): Promise<void> {
  const url = system.etcdUrls()[system.members.indexOf(member)] as string;
  const read = { key: base64(LAST_KEY), serializable };
  await waitFor(`${member} catching up`, TIMEOUT_MS, async () => {
    const { kvs } = await call<{ kvs?: unknown[] }>(url, "/v3/kv/range", read);
    return kvs?.[0] ?? null;
  });
}

async function timeOf(task: () => Promise<void>): Promise<number> {
  const startedMs = performance.now();
  await task();
  return performance.now() - startedMs;
}
