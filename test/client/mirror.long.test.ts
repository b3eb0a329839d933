import { expect, it } from "vitest";
import { type Cluster, startCluster } from "../../src/local/testing/index.ts";

type Step = (cluster: Cluster) => Promise<void>;

const FAULTS: Record<string, readonly [Step, Step]> = {
  "is dead": [(cluster) => cluster.kill("n1"), (cluster) => cluster.restart("n1")],
  "is silent": [(cluster) => cluster.pause("n1"), (cluster) => cluster.resume("n1")],
  "has no quorum": [(cluster) => cluster.partition("n1"), (cluster) => cluster.heal()],
};

it.for(Object.entries(FAULTS))("a mirror is not current while its member %s", async ([, [harm, heal]]) => {
  await using cluster = await startCluster({ members: 3 });
  const writer = cluster.connect({ endpoints: cluster.endpoints.slice(1), timeoutMs: 60_000 });
  const mirror = await cluster.connect({ endpoints: cluster.endpoints.slice(0, 1), timeoutMs: 60_000 }).mirror("c/");
  await writer.put("c/a", "old");
  await expect.poll(() => [mirror.get("c/a"), mirror.isCurrent]).toEqual(["old", true]);
  await harm(cluster);
  await expect.poll(() => mirror.isCurrent).toBe(false);
  await writer.put("c/a", "new");
  await writer.put("elsewhere", "");
  const healed = heal(cluster);
  await expect.poll(() => mirror.isCurrent, { interval: 1 }).toBe(true);
  expect(mirror.get("c/a")).toBe("new");
  await healed;
});
