import { expect, it, onTestFinished } from "vitest";
import { type Cluster, startCluster } from "../../src/local/testing/index.ts";
import { SlowNetwork } from "../harness/process/slow-network.ts";
import { start } from "./start.ts";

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

const SLOW_LINKS: Record<string, (network: SlowNetwork) => () => void> = {
  "delays the changes ever more": (network) => network.growDelay(40_000),
  "carries a third of the changes": (network) => (
    (network.conditions = { roundTripMs: 0, mbitPerSecond: 1 }),
    () => {}
  ),
};

it.for(Object.entries(SLOW_LINKS))("a mirror is not current while its own connection %s", async ([, harm]) => {
  const { connect, service, port } = await start();
  const network = new SlowNetwork();
  onTestFinished(() => network.close());
  const client = connect({ endpoints: [`127.0.0.1:${await network.proxy(() => port)}`] });
  const mirror = await client.mirror("c/");
  const startMs = performance.now();
  const writes = setInterval(() => service.change(["c/a"], String(performance.now()).padEnd(20_000)), 50);
  onTestFinished(() => clearInterval(writes));
  const ageMs = (): number => performance.now() - Number(mirror.get("c/a") ?? startMs);
  await expect.poll(() => mirror.isCurrent && performance.now() - startMs < 7_000, { interval: 1 }).toBe(false);
  expect(mirror.isCurrent, "a busy mirror on a fast link").toBe(true);
  const stop = harm(network);
  await expect.poll(() => !mirror.isCurrent || ageMs() > 8_000).toBe(true);
  stop();
  expect(mirror.isCurrent).toBe(false);
  network.conditions = { roundTripMs: 0 };
  await expect.poll(() => mirror.isCurrent && ageMs() < 1_000).toBe(true);
});
