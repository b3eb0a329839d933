import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, it } from "vitest";
import type { Client } from "../../src/index.ts";
import { startCluster } from "../../src/local/testing/index.ts";

const LARGE = "x".repeat(200_000);
const CALLS_PER_TURN = 2_000;

/**
 * Starts calls until `length` are open at once. 50,000 updates in one turn would block this process for a second of
 * CPU. On a busy machine that outlasts a lease, and no client can renew one meanwhile.
 */
async function burst(length: number, call: (key: string) => Promise<unknown>): Promise<void> {
  const calls: Promise<unknown>[] = [];
  let ended = 0;
  while (calls.length - ended < length) {
    if (calls.length % CALLS_PER_TURN === 0) await nextTurn();
    calls.push(call(`k${calls.length}`).then(() => (ended += 1)));
  }
  await Promise.all(calls);
}

it.each<[number, string, (client: Client<string>, key: string) => Promise<unknown>]>([
  [50_000, "puts", (client, key) => client.put(key, "1")],
  [50_000, "gets", (client, key) => client.get(key)],
  [50_000, "updates", (client, key) => client.update(key, () => "1")],
  [50_000, "puts with a short TTL", (client, key) => client.put(key, "1", { ttlMs: 1_000 })],
  [1_500, "updates of one key", (client) => client.update("a", () => "1")],
  [5_000, "locks", (client, key) => client.withLock(key, (lock) => lock.client.put(key, "1"))],
  [500, "large puts", (client) => client.put("large", LARGE)],
  [5_000, "large gets", (client) => client.get("large").then(() => {})],
])("%i concurrent %s succeed, and cost no lock", async (length, _what, call) => {
  await using cluster = await startCluster({ members: 3 });
  const client = cluster.connect({ timeoutMs: 120_000 });
  await client.put("large", LARGE);
  await client.withLock("lock", async ({ signal }) => {
    await burst(length, (key) => call(client, key));
    expect(signal.aborted).toBe(false);
  });
});

it("refuses a call beyond 100,000, but no renewal", async () => {
  await using cluster = await startCluster();
  const client = cluster.connect({ timeoutMs: 120_000 });
  const { id } = await client.grantLease({ ttlMs: 120_000 });
  const calls = Array.from({ length: 100_000 }, () => client.get("a"));
  await expect(client.get("a")).rejects.toMatchObject({ code: "SYNOD_ERR_BUSY" });
  expect(await Promise.race([client.renewLease(id), calls[10_000]])).toMatchObject({ id });
  await Promise.all(calls);
});
