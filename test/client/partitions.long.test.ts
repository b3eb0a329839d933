import { setTimeout as pause } from "node:timers/promises";
import { expect, it, onTestFinished } from "vitest";
import { startCluster } from "../../src/local/testing/index.ts";
import { WorkerPool, namesUpTo } from "./coordination/worker-pool.ts";

it.each([0, 100])("256 partitions settle on 10 workers that start %i ms apart, and then rest", async (apartMs) => {
  const cluster = await startCluster();
  onTestFinished(() => cluster.close());
  const [pool, observer] = [new WorkerPool(), cluster.connect()];
  await observer.put("ready", "");
  const startMs = performance.now();
  for (const worker of namesUpTo(10)) {
    void pool.join(worker, cluster.connect(), namesUpTo(256), { ttlMs: 10_000 });
    if (apartMs > 0) await pause(apartMs);
  }
  // No worker takes a partition from another one during its first TTL.
  await pause(10_000);
  await expect.poll(() => Object.values(pool.counts).sort()).toEqual([25, 25, 25, 25, 26, 26, 26, 26, 26, 26]);
  console.log(`Settled after ${Math.round(performance.now() - startMs)} ms and ${pool.starts.length} starts.`);
  expect(performance.now() - startMs).toBeLessThan(10_000 + 5_000);
  await pause(startMs + 15_000 - performance.now());
  const { revision } = await observer.range("ready");
  // Each lease is renewed in this time.
  await pause(4_000);
  expect(await observer.range("ready")).toMatchObject({ revision });
});

it("workers take their shares again after an outage that outlasts their leases", async () => {
  const cluster = await startCluster();
  onTestFinished(() => cluster.close());
  const pool = new WorkerPool();
  for (const worker of ["a", "b"]) void pool.join(worker, cluster.connect(), namesUpTo(1_024), { ttlMs: 5_000 });
  await pool.reaches({ a: 512, b: 512 });
  for (const member of cluster.members) await cluster.kill(member);
  await pool.reaches({});
  await Promise.all(cluster.members.map((member) => cluster.restart(member)));
  await pool.reaches({ a: 512, b: 512 });
});
