import { afterAll, expect, it } from "vitest";
import { readLevel } from "../../src/console/server/folders.ts";
import { MAX_SCANNED, readLease } from "../../src/console/server/leases.ts";
import { readLocks } from "../../src/console/server/locks.ts";
import { Reader } from "../../src/console/server/reader.ts";
import { RawClient } from "../../src/client/raw-client.ts";
import { startCluster } from "../../src/local/testing/index.ts";
import { fill } from "./fill.ts";

const cluster = await startCluster();
const { client, endpoints } = cluster;
const raw = new RawClient({ endpoints });
afterAll(() => raw.calls.close().then(() => cluster.close()));

async function contend(name: string, id: string): Promise<void> {
  await client.grantLease({ id, ttlMs: 3_600_000 });
  await client.put(`${name}/${id}`, "", { lease: id });
}

it("neither a long queue nor a large folder hides a holder", async () => {
  await contend("app/busy", "fe");
  for (let from = 1_000; from < 2_100; from += 100)
    await Promise.all(Array.from({ length: 100 }, (_, at) => contend("app/busy", String(from + at))));
  await fill(client, 3 * MAX_SCANNED, (number) => `app/data/${number}`, { lease: "fe" });
  await contend("app/mail", "ffff");
  const reader = new Reader(raw, [""]);
  const { locks, more } = await readLocks(reader, "");
  expect(locks.map(({ name, queue, waiters }) => [name, queue[0]?.lease, waiters])).toEqual([
    ["app/busy", "fe", 1_100],
    ["app/mail", "ffff", 0],
  ]);
  expect(more).toBe(true);
  expect(reader.spent.reads).toBeLessThan(5);
});

it("long keys fill no more than one answer about their lease, and hide no lock behind them", async () => {
  await contend("long", "ff");
  await fill(client, 1_100, (number) => `long/${number}`.padEnd(1_024, "x"), { lease: "ff" });
  const { keys, more } = await readLease(new Reader(raw, [""]), 0xffn, "");
  expect([keys.length, more]).toEqual([1_024, true]);
  expect((await readLocks(new Reader(raw, ["long"]), "")).locks).toMatchObject([{ queue: [{ lease: "ff" }] }]);
});

it("a list goes on after a page that ends with a key of the greatest length", async () => {
  await fill(client, 1_100, (number) => `longest/${number}`.padEnd(8_192, "x"));
  await expect.soft(readLevel(new Reader(raw, [""]), "longest/", "")).resolves.toMatchObject({ keys: 1_100 });
  const keys = new Set<string>();
  for await (const { key } of client.list("longest/")) keys.add(key);
  expect(keys.size).toBe(1_100);
});

it("1,000 locks take one read, and large values are cut by the member", async () => {
  await contend("jobs/0", "e");
  await fill(client, 1_000, (number) => `jobs/${Number(number)}/e`, { lease: "e" });
  await client.put("jobs/0/e", "x".repeat(500_000), { lease: "e" });
  const reader = new Reader(raw, ["jobs/"]);
  const { locks, more } = await readLocks(reader, "");
  expect([locks.map(({ name }) => name), more]).toEqual([Array.from({ length: 50 }, (_, at) => `jobs/${at}`), true]);
  expect(locks[0]?.queue).toMatchObject([{ value: "x".repeat(200), remainingMs: expect.toSatisfy((ms) => ms > 0) }]);
  expect(reader.spent).toEqual({ reads: 1, bytes: expect.toSatisfy((bytes) => bytes < 100_000) });
});
