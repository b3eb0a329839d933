// Locks in the middle of an update, when members and clients of two releases share one queue.
import { beforeAll, expect, it, onTestFinished } from "vitest";
import { SeededRandom } from "../../src/simulation/scenario/seeded-random.ts";
import { holdLock } from "../harness/hold-lock.ts";
import { STEP_TIMEOUT_MS } from "../harness/process/cluster.ts";
import { SEED } from "../harness/seed.ts";
import { INSTALL_MS } from "../support/private-clone.ts";
import { type Build, buildRelease, THIS_BUILD } from "./builds.ts";
import { clientCaller, httpCaller, LOCK, lockServiceCaller } from "./lock-callers.ts";
import { MixedCluster } from "./mixed-cluster.ts";

const HELD = ["--hold-state-version", "1"];

let previous: Build;
beforeAll(async () => {
  previous = await buildRelease();
}, INSTALL_MS);

it("all APIs wait in order on members of both releases, also under --hold-state-version", async () => {
  const cluster = await MixedCluster.create({ tls: false });
  await Promise.all([cluster.start(THIS_BUILD, ["a"], HELD), cluster.start(previous, ["b", "c"], HELD)]);
  const [client, random, ended] = [cluster.client(THIS_BUILD), new SeededRandom(SEED), new AbortController()];
  onTestFinished(() => ended.abort());
  const site = (url: string) => ({ urls: [url], random, signal: ended.signal });
  const callers = ["a", "b"].flatMap((name) =>
    Object.entries({
      [`this client on ${name}`]: clientCaller(cluster.client(THIS_BUILD, [name]), random),
      [`the previous client on ${name}`]: clientCaller(cluster.client(previous, [name]), random),
      [`HTTP on ${name}`]: httpCaller(site(`http://${cluster.address(name)}`)),
      [`etcd on ${name}`]: lockServiceCaller(site(cluster.etcd(name))),
    }),
  );
  const queueLength = async () => (await client.range(`${LOCK}/`, { ownKeys: true, only: "count" })).count;
  const first = await holdLock(client, LOCK);
  const order: string[] = [];
  const calls: Promise<void>[] = [];
  for (const [kind, caller] of callers) {
    calls.push(caller(async () => void order.push(kind)));
    await expect.poll(queueLength, { timeout: STEP_TIMEOUT_MS }).toBe(1 + calls.length);
  }
  expect(order).toEqual([]);
  await Promise.all([first.release(), ...calls]);
  expect(order).toEqual(callers.map(([kind]) => kind));
});
