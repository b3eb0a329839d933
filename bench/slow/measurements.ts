import { setTimeout as pause } from "node:timers/promises";
import { measureGap } from "../gap/gap.ts";
import { median } from "../load/latencies.ts";
import { withBusyCores } from "../stability.ts";
import type { System } from "../systems/system.ts";
import { type LeaderFailure, type Workload, WORKLOADS } from "../workloads.ts";
import { measureRoundTrip } from "./round-trip.ts";
import type { Figure, Goal, Measure } from "./row.ts";
import { MIB_VALUE, writeUntil } from "./writers.ts";

const LOAD_MS = 5_000;
const LARGE_PUTS_MS = 15_000;
const BUSY_MS = 10 * 60_000;
/** With fewer operations, etcd's tool prints no median. */
const MIN_OPS = 5;
const MANY_CLIENTS = WORKLOADS.find(({ id }) => id === "put-1000") as Workload;

/** The requests of one client, and how many round trips each may add to its time on loopback. */
const REQUESTS = [
  { op: "put", target: "leader", maxRoundTrips: 1.2 },
  { op: "read", target: "leader", maxRoundTrips: 1.2 },
  { op: "put", target: "follower", maxRoundTrips: 2.4 },
  { op: "read", target: "follower", maxRoundTrips: 2.4 },
] as const;

/** The median time of a put and of a read, at the leader and at a follower. */
export function latency(roundTripMs: number): Measure {
  return async ({ system, network, scale }) => {
    const loopback = await medianTimes(system, MIN_OPS + Math.ceil(500 * scale));
    const proxyMs = await measureRoundTrip(network);
    network.conditions = { roundTripMs };
    const addedMs = (await measureRoundTrip(network)) - proxyMs;
    const slow = await medianTimes(system, MIN_OPS + Math.ceil((LOAD_MS * scale) / (roundTripMs + 5)));
    return REQUESTS.map(({ op, target, maxRoundTrips }, index) => ({
      title: `${op} at the ${target}, ms`,
      value: slow[index] as number,
      goal: { atMost: (loopback[index] as number) + maxRoundTrips * addedMs },
    }));
  };
}

/** The time of each of `REQUESTS`, or infinity if any of its operations failed. */
async function medianTimes(system: System, ops: number): Promise<number[]> {
  const times: number[] = [];
  for (const { op, target } of REQUESTS) {
    const { p50Ms, failures } = await system.measure({ ...MANY_CLIENTS, op, target, clients: 1, connections: 1 }, ops);
    times.push(failures > 0 ? Infinity : p50Ms);
  }
  return times;
}

export function manyClients(roundTripMs: number): Measure {
  return async ({ system, network, scale }) => {
    network.conditions = { roundTripMs };
    const ops = MANY_CLIENTS.clients * Math.ceil((LOAD_MS * scale) / Math.max(roundTripMs, 60));
    await system.measure(MANY_CLIENTS, Math.ceil(ops / 4));
    const { opsPerSecond } = await system.measure(MANY_CLIENTS, ops);
    return [{ title: "puts per second", value: opsPerSecond, goal: { atLeast: 0.9, ofEtcd: true } }];
  };
}

/** How long no write succeeds after a signal to the leader. */
export function pauseOfWrites(
  signal: LeaderFailure["signal"],
  goal: Goal,
  { roundTripMs = 0, syncMs = 0 }: { readonly roundTripMs?: number; readonly syncMs?: number },
): Measure {
  return async ({ system, network, gapRounds }) => {
    network.conditions = { roundTripMs };
    const gapsMs: number[] = [];
    while (gapsMs.length < (gapRounds ?? 10)) gapsMs.push(await measureGap(system, signal, roundTripMs + syncMs));
    return [
      { title: "median pause, ms", value: median(gapsMs), goal },
      { title: "worst pause, ms", value: Math.max(...gapsMs) },
    ];
  };
}

/** Eight clients put values of 1 MiB at the leader, behind a bottleneck of 100 Mbit/s. */
export const largePuts: Measure = ({ system, network, scale }) => {
  network.conditions = { roundTripMs: 0, mbitPerSecond: 100 };
  return withoutElections(system, async () => {
    const { inTime } = await writeUntil(system, await system.leader(), MIB_VALUE, pause(LARGE_PUTS_MS * scale));
    return { title: "puts of 1 MiB", value: inTime, goal: { atLeast: 0.9, ofEtcd: true } };
  });
};

export const busyCores: Measure = ({ system, network, scale }) => {
  network.conditions = { roundTripMs: 60, jitterMs: 30 };
  return withoutElections(system, () =>
    withBusyCores(async () => {
      const end = AbortSignal.timeout(Math.ceil(BUSY_MS * scale));
      let failures = 0;
      while (!end.aborted) failures += (await system.measure(MANY_CLIENTS, 20 * MANY_CLIENTS.clients)).failures;
      return { title: "failed puts", value: failures };
    }),
  );
};

async function withoutElections(system: System, measure: () => Promise<Figure>): Promise<Figure[]> {
  const before = await system.elections();
  const figure = await measure();
  return [figure, { title: "elections", value: (await system.elections()) - before, goal: { atMost: 0 } }];
}
