// Locks during an update from 0.1.0, whose members cannot wait for a contender.
import { setTimeout as pause } from "node:timers/promises";
import { beforeAll, expect, it, onTestFinished } from "vitest";
import type { SynodClient } from "../../src/index.ts";
import { SeededRandom } from "../../src/simulation/scenario/seeded-random.ts";
import { NAMES } from "../fixtures/members.ts";
import { holdLock } from "../harness/hold-lock.ts";
import { STEP_TIMEOUT_MS } from "../harness/process/cluster.ts";
import { SEED } from "../harness/seed.ts";
import { INSTALL_MS } from "../support/private-clone.ts";
import { type Build, buildRelease, THIS_BUILD } from "./builds.ts";
import { clientCaller, httpCaller, LOCK, lockServiceCaller } from "./lock-callers.ts";
import { MixedCluster } from "./mixed-cluster.ts";

const TTL_MS = 3_000;
const PATIENT = { timeout: STEP_TIMEOUT_MS };

let old: Build;
beforeAll(async () => {
  old = await buildRelease("0.1.0");
}, INSTALL_MS);

async function startOld(): Promise<MixedCluster> {
  const cluster = await MixedCluster.create({ tls: false });
  await cluster.start(old);
  return cluster;
}

async function restart(cluster: MixedCluster, build: Build, name: string, flags: string[] = []): Promise<void> {
  await cluster.members.stop(name);
  await cluster.launch(build, name, flags);
  // Wait until the member is ready and linked.
  await cluster.start(build, []);
}

/** A client of this build, with the addresses that it has connected to and the codes of its warnings. */
function observedClient(cluster: MixedCluster, names = NAMES) {
  const client = cluster.client(THIS_BUILD, names);
  const [members, warnings]: [string[], string[]] = [[], []];
  client.on("connected", ({ endpoint }) => members.push(new URL(endpoint).host));
  client.on("warning", ({ code }) => warnings.push(code));
  return { client, members, warnings };
}

async function queueLength(client: SynodClient): Promise<number> {
  return (await client.range(`${LOCK}/`, { ownKeys: true, only: "count" })).count;
}

it("with old members only, this client takes a free lock, renews it and releases it", async () => {
  const cluster = await startOld();
  const { client, members, warnings } = observedClient(cluster);
  const lock = await holdLock(client, LOCK, { ttlMs: TTL_MS });
  await pause(1.5 * TTL_MS);
  await lock.client.put("fenced", "yes");
  for (const rival of [client, cluster.client(old)])
    await expect(holdLock(rival, LOCK, { waitMs: 0 })).rejects.toMatchObject({ code: "SYNOD_ERR_LOCK_HELD" });
  await lock.release();
  expect(await queueLength(client)).toBe(0);
  expect(await client.withSemaphore("pool", () => "held", { limit: 2 })).toBe("held");
  expect({ connections: members.length, warnings }).toEqual({ connections: 1, warnings: [] });
});

it("with old members only, a contender warns and waits in its place until one member is updated", async () => {
  const cluster = await startOld();
  const { client, members, warnings } = observedClient(cluster);
  const [kept, released] = [await holdLock(client, "kept", { ttlMs: TTL_MS }), await holdLock(client, "released")];
  const first = await holdLock(cluster.client(old), LOCK);
  const waiting = holdLock(client, LOCK, { ttlMs: TTL_MS });
  await expect.poll(() => warnings, PATIENT).toContain("SYNOD_ERR_UPDATING");
  await first.release();
  const place = await client.leader(LOCK);
  expect(await Promise.race([waiting, pause(1.5 * TTL_MS, "waits")])).toBe("waits");
  await released.release();
  expect(await client.leader("released")).toBeNull();
  expect({ connections: members.length, warnings }).toEqual({ connections: 1, warnings: ["SYNOD_ERR_UPDATING"] });

  const updated = NAMES.findLast((name) => cluster.address(name) !== members[0]) as string;
  await restart(cluster, THIS_BUILD, updated);
  expect((await waiting).token).toBe(place?.token);
  expect(members.at(-1)).toBe(cluster.address(updated));
  await kept.client.put("fenced", "yes");
  expect(kept.state).toBe("holding");
});

it("a contender finds the one updated member, wherever that is among its endpoints", async () => {
  const cluster = await startOld();
  await restart(cluster, THIS_BUILD, "c");
  for (const names of ["abc", "acb", "cab"]) {
    const { client, members, warnings } = observedClient(cluster, names.split(""));
    const first = await holdLock(cluster.client(old), LOCK);
    const waiting = holdLock(client, LOCK);
    await expect.poll(() => queueLength(client), PATIENT).toBe(2);
    await first.release();
    await (await waiting).release();
    expect(members.slice(1), names).toEqual(members[0] === cluster.address("c") ? [] : [cluster.address("c")]);
    expect(warnings).toEqual([]);
  }
});

it("all APIs wait for a lock under --hold-state-version, and the old members start on the result", async () => {
  const cluster = await startOld();
  for (const name of NAMES) await restart(cluster, THIS_BUILD, name, ["--hold-state-version", "1"]);
  const [client, random, ended] = [cluster.client(THIS_BUILD), new SeededRandom(SEED), new AbortController()];
  onTestFinished(() => ended.abort());
  const site = (urls: string[]) => ({ urls, random, signal: ended.signal });
  const callers = Object.entries({
    client: clientCaller(client, random),
    http: httpCaller(site(cluster.members.urls)),
    etcd: lockServiceCaller(site(NAMES.map((name) => cluster.etcd(name)))),
  });
  const first = await holdLock(client, LOCK);
  const order: string[] = [];
  const calls: Promise<void>[] = [];
  for (const [kind, caller] of callers) {
    calls.push(caller(async () => void order.push(kind)));
    await expect.poll(() => queueLength(client), PATIENT).toBe(1 + calls.length);
  }
  expect(order).toEqual([]);
  await Promise.all([first.release(), ...calls]);
  expect(order).toEqual(["client", "http", "etcd"]);

  const { revision } = await client.range("");
  await client.close();
  await cluster.members.stopAll();
  await cluster.start(old);
  expect(await cluster.client(old).withLock(LOCK, ({ token }) => token)).toBe(revision + 1);
});
