import { onTestFinished } from "vitest";
import { onLimitReached } from "../../src/base/limit-reached.ts";
import { planMemory } from "../../src/engine/member/memory-plan.ts";
import type { StateCounts } from "../../src/store/all-tables.ts";
import { CountedCluster } from "../budgets/counted-cluster.ts";

/**
 * A member with the chart's memory, for workloads that would take hours of real time. The test file must replace
 * `ClientConnection` with `SimulatedConnection`.
 */
export async function simulatedMember() {
  const reachedLimits: string[] = [];
  onTestFinished(onLimitReached((limit) => reachedLimits.push(limit)));
  const cluster = new CountedCluster(1, 1, planMemory(512 * 2 ** 20, Infinity));
  await cluster.run(() => cluster.sleep(2_000));
  return {
    reachedLimits,
    connect: () => cluster.connect(cluster.leader),
    counts: () => cluster.leader.member?.state.counts as StateCounts,
    /** Starts `rate` tasks in each simulated second. Rejects if one of them fails. */
    async eachSecond(seconds: number, rate: number, task: (index: number) => Promise<unknown>): Promise<void> {
      for (let second = 0; second < seconds; second++) {
        const tasks = (): Promise<unknown>[] => Array.from({ length: rate }, (_, index) => task(second * rate + index));
        await cluster.run(() => Promise.all([...tasks(), cluster.sleep(1_000)]));
      }
    },
  };
}
