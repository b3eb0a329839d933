import { expect } from "vitest";
import { SeededRandom } from "../../../../src/simulation/scenario/seeded-random.ts";
import { ENDS, RIGHT, running, WRONG } from "./sums.ts";

/** Restarts members at random, a minority of them with wrong code. In the end, all must have the right total. */
export async function randomRestarts(seed: number): Promise<void> {
  const random = new SeededRandom(seed);
  const any = <T>(all: readonly T[]): T => all[random.below(all.length)] as T;
  const { cluster, add, deploy, totals } = await running(any([3, 5]));
  const suspects = cluster.hosts.slice(0, cluster.hosts.length >> 1);
  let total = 100;
  for (let step = 0; step < 25; step++) {
    const host = any(cluster.hosts);
    if (random.below(2) === 0) {
      await host[any(ENDS)]();
      if (suspects.includes(host)) host.machine = any([RIGHT, ...Object.values(WRONG)]);
      await cluster.passes(random.below(2_000));
      await host.start();
    } else {
      total += 1;
      for (let tries = 0; typeof (await add(any(cluster.hosts), 1, { again: tries > 0 })) === "string"; tries++) {
        expect(tries, cluster.verdicts.join()).toBeLessThan(100);
        await cluster.passes(300);
      }
    }
    await cluster.passes(any([1, 100, 3_000]));
  }
  for (const host of suspects) await deploy(host, RIGHT, any(ENDS));
  await cluster.passes(10_000);
  expect([new Set(cluster.verdicts), new Set(totals())]).toEqual([new Set(["ready"]), new Set([total])]);
}
