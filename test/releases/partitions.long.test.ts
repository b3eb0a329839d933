import { beforeAll, expect, it, onTestFinished } from "vitest";
import { startCluster } from "../../src/local/testing/index.ts";
import { namesUpTo, WorkerPool } from "../client/coordination/worker-pool.ts";
import { INSTALL_MS } from "../support/private-clone.ts";
import { type Build, buildRelease, THIS_BUILD } from "./builds.ts";

const ALL = namesUpTo(24);
/** A worker joins with a list, or leaves. Then the workers come to these numbers of partitions. */
const STEPS: readonly (readonly [string, string[] | null, Record<string, number>])[] = [
  ["a", ALL, { a: 24 }],
  ["b", ALL.toReversed(), { a: 12, b: 12 }],
  ["c", [...ALL.slice(0, 3), "own"], { a: 11, b: 10, c: 4 }],
  ["d", ALL, { a: 7, b: 7, c: 4, d: 7 }],
  ["a", null, { b: 11, c: 4, d: 10 }],
  ["e", ALL, { b: 7, c: 4, d: 7, e: 7 }],
  ["c", null, { b: 8, d: 8, e: 8 }],
];

let previous: Build;
beforeAll(async () => {
  previous = await buildRelease();
}, INSTALL_MS);

it("new workers, and a mixed group, move the same partitions to the same owners as those of the previous release", async () => {
  const cluster = await startCluster();
  onTestFinished(() => cluster.close());
  const groups = [[previous], [THIS_BUILD], [previous, THIS_BUILD], [THIS_BUILD, previous]];
  const stories = groups.map(async (builds, group) => {
    const [pool, clients, story] = [new WorkerPool(), new Map<string, AsyncDisposable>(), [] as object[]];
    for (const [index, [worker, partitions, counts]] of STEPS.entries()) {
      if (partitions === null) await clients.get(worker)?.[Symbol.asyncDispose]();
      else {
        const client = new (builds[index % builds.length] as Build).SynodClient({ endpoints: cluster.endpoints });
        onTestFinished(() => client.close());
        clients.set(worker, client);
        void pool.join(worker, client.namespace(`${group}/`), partitions, { ttlMs: 3_000 });
      }
      const sizes = (of: object) => [Object.keys(of).sort(), Object.values(of).sort()];
      await expect.poll(() => sizes(pool.counts)).toEqual(sizes(counts));
      const owners = Object.fromEntries(Array.from(pool.running, ([partition, each]) => [partition, each.worker]));
      story.push({ owners, starts: pool.starts.length });
    }
    return story;
  });
  const [old, ...others] = await Promise.all(stories);
  expect(others).toEqual([old, old, old]);
});
