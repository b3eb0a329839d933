import type { Round } from "./report/results.ts";
import { cpuSeconds } from "./systems/process-facts.ts";
import type { System } from "./systems/system.ts";
import type { Workload } from "./workloads.ts";

/** The warm-up round before each workload and trial has this share of its operations. It is not counted. */
export const WARM_UP_SHARE = 0.25;
const ROUND_SECONDS = 2;
/** etcd's tool opens its connections while it measures. With many of them, that would distort a short round. */
const SECONDS_PER_CONNECTION = 0.05;
/** With fewer operations for each client, a round would measure mostly its start and its end. */
const LEAST_OPS_PER_CLIENT = 4;

/**
 * Warms a system up, and returns a function that measures one round. A round has only as many operations as fit into a
 * few seconds at the last rate. Otherwise the slower system would take most of a run's time.
 */
export async function roundsOf(system: System, workload: Workload, scale: number): Promise<() => Promise<Round>> {
  const seconds = Math.max(ROUND_SECONDS, workload.connections * SECONDS_PER_CONNECTION);
  let last = await system.measure(workload, Math.ceil(workload.ops * scale * WARM_UP_SHARE));
  return async () => {
    const fitting = Math.max(last.opsPerSecond * seconds, workload.clients * LEAST_OPS_PER_CLIENT);
    const ops = Math.ceil(Math.min(workload.ops, fitting) * scale);
    const leader = system.pidOf(await system.leader());
    const before = cpuSeconds(leader);
    last = await system.measure(workload, ops);
    return { ...last, leaderCpuMicros: ((cpuSeconds(leader) - before) * 1e6) / ops };
  };
}
