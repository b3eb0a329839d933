// A lease that its client ends while the cluster is away must end soon after the outage, not after its TTL.
import { describe, expect, it, onTestFinished } from "vitest";
import type { SynodClient } from "../../../src/index.ts";
import { type Cluster, startCluster } from "../../../src/local/testing/index.ts";
import { Program } from "../../harness/program.ts";

/** Longer than a test may take, so no lease here expires, and no script outlasts its revocation. */
const ttlMs = 600_000;

/** Each holds something, and awaits `hold` meanwhile. It resolves when it has let go. */
const HOLDERS: Record<string, (client: SynodClient, hold: () => Promise<void>) => Promise<unknown>> = {
  withLock: (client, hold) => client.withLock("lock", hold, { ttlMs }),
  withLocks: (client, hold) => client.withLocks(["first", "second"], hold, { ttlMs }),
  withSemaphore: (client, hold) => client.withSemaphore("semaphore", hold, { limit: 2, ttlMs }),
  whileLeading: (client, hold) => client.whileLeading("election", hold, { ttlMs }),
  keepLease: async (client, hold) => {
    await using _ = await client.keepLease({ ttlMs });
    await hold();
  },
  register: async (client, hold) => {
    await using _ = await client.register("service", "", { ttlMs });
    await hold();
  },
  "a waiter that gives up": async (client, hold) => {
    const [held, giveUp] = [Promise.withResolvers<void>(), new AbortController()];
    const holder = client.withLock("queue", () => held.promise, { ttlMs });
    await expect.poll(() => client.leader("queue")).not.toBeNull();
    const waiter = client.withLock("queue", () => {}, { ttlMs, signal: giveUp.signal }).catch(() => {});
    await expect.poll(async () => (await client.range("queue/", { ownKeys: true })).items).toHaveLength(2);
    await hold();
    giveUp.abort();
    held.resolve();
    await Promise.all([holder, waiter]);
  },
};

async function start(members: number): Promise<Cluster> {
  const cluster = await startCluster({ members });
  cluster.client.on("warning", () => {});
  onTestFinished(() => cluster.close());
  return cluster;
}

it("all leases that end during an outage are gone after it", async () => {
  const cluster = await start(1);
  const { client } = cluster;
  const outage = Promise.withResolvers<void>();
  let holding = 0;
  const hold = (): Promise<void> => (holding++, outage.promise);
  const holders = Object.values(HOLDERS).map((holder) => holder(client, hold));
  await expect.poll(() => holding).toBe(holders.length);
  const member = await cluster.leader();
  await cluster.kill(member);
  outage.resolve();
  await Promise.all(holders);
  await cluster.restart(member);
  await expect.poll(async () => (await client.leases()).leases, { timeout: 30_000 }).toEqual([]);
});

describe("a script that releases a lock exits by itself", () => {
  const OUTAGES: Record<string, (cluster: Cluster) => Promise<unknown>> = {
    "no member responds": (cluster) => Promise.all(cluster.members.map((member) => cluster.pause(member))),
    "the quorum is lost": (cluster) => Promise.all(cluster.members.slice(1).map((member) => cluster.kill(member))),
  };

  it.each(Object.entries(OUTAGES))("while %s", async (_, begin) => {
    const cluster = await start(3);
    const source = `import { SynodClient } from "synod";
      const synod = new SynodClient({ endpoints: ${JSON.stringify(cluster.endpoints)} });
      await synod.withLock("lock", () => (console.log("holds"), process.stdin.toArray()), { ttlMs: ${ttlMs} });`;
    const script = new Program([process.execPath, "--conditions=synod-source", "--input-type=module", "-e", source]);
    onTestFinished(() => void script.child.kill("SIGKILL"));
    await script.says(/holds/);
    await begin(cluster);
    script.child.stdin?.end();
    expect(await script.ended).toBe(0);
  });
});
