import * as fc from "fast-check";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { readLevel, readSpace } from "../../src/console/server/folders.ts";
import { readHistory, readValue } from "../../src/console/server/history.ts";
import { MAX_SCANNED } from "../../src/console/server/leases.ts";
import { readLocks } from "../../src/console/server/locks.ts";
import { BUDGET, Reader } from "../../src/console/server/reader.ts";
import { readWatches } from "../../src/console/server/watches.ts";
import { partName } from "../../src/store/locks/recipe-names.ts";
import { RawClient } from "../../src/client/raw-client.ts";
import { merge, UNREAD } from "../../src/console/tree.ts";
import { startCluster } from "../../src/local/testing/index.ts";
import { fill } from "./fill.ts";
import { bytes } from "./hostile.ts";

const cluster = await startCluster();
const { client, endpoints } = cluster;
const raw = new RawClient({ endpoints });
afterAll(() => raw.calls.close().then(() => cluster.close()));
const readerOf = (...prefixes: string[]): Reader => new Reader(raw, prefixes);

async function contend(name: string, id: string): Promise<void> {
  await client.grantLease({ id, ttlMs: 3_600_000 });
  await client.put(`${name}/${id}`, `host ${id}`, { lease: id });
}

describe("among many keys", () => {
  const FLAT = MAX_SCANNED - 1;
  beforeAll(async () => {
    await fill(client, FLAT, (number) => `many/flat/${number}`);
    await fill(client, 5_000, (number) => `nested/${number.slice(0, 4)}/${number}`);
    await contend("many/lock", "b");
    await contend("many/lock", "a");
  });

  it.for([
    ["", 2, 6],
    ["many/flat/", 128, 5],
    ["nested/", 40, 81],
  ] as const)("the level '%s' costs a few small reads", async ([prefix, children, reads]) => {
    const reader = readerOf("");
    expect((await readLevel(reader, prefix, "")).children).toHaveLength(children);
    expect(reader.spent.reads).toBeLessThanOrEqual(reads);
    expect(reader.spent.bytes).toBeLessThan(reads * 2_000);
  });

  it("usage counts keys exactly, and marks a size as an estimate", async () => {
    const reader = readerOf("");
    expect((await readSpace(reader, "many/")).folders).toEqual([
      { name: "many/flat/", keys: FLAT, bytes: FLAT * (64 + 16 + 1), isEstimate: true },
      { name: "many/lock/", keys: 2, bytes: 2 * (64 + 11 + 6), isEstimate: false },
    ]);
    expect(reader.spent.reads).toBe(3);
  });

  const LOCK = { name: "many/lock", waiters: 1, queue: [{ value: "host b" }, { value: "host a" }] };

  it.for(["", "many/"])("a reader of '%s' finds the locks without reading the data", async (prefix) => {
    const reader = readerOf(prefix);
    expect(await readLocks(reader, "")).toMatchObject({ locks: [LOCK], more: false });
    expect(reader.spent.bytes).toBeLessThan(1_000);
  });

  it("a search that sees only a waiter never calls it the holder", async () => {
    await fill(client, FLAT, (number) => `many/flat/${number}`, { lease: "a" });
    expect(await readLocks(readerOf(""), "")).toMatchObject({ locks: [LOCK], more: false });
    expect(await readLocks(readerOf("many/"), "")).toMatchObject({ locks: [LOCK], more: false });
    expect((await readLocks(readerOf(""), "many/lock/a")).locks).toEqual([]);
    expect((await readLocks(readerOf("many/lock/a"), "")).locks).toEqual([]);
  });

  it("the readable prefixes are the top of the tree", async () => {
    const { children, keys } = await readLevel(readerOf("nested/0001/", "many/l", "nested/"), "", "");
    expect([children.map(({ name }) => name), keys]).toEqual([["many/l", "nested/"], 5_002]);
  });
});

it("the parts of a level add up to each key once, whatever was known before", async () => {
  const name = fc.string({ unit: fc.constantFrom("/", "0", ".", "\0", "\xff"), maxLength: 6 });
  let level = UNREAD;
  const property = fc.property(fc.uniqueArray(name, { minLength: 300, maxLength: 400 }), async (names) => {
    await client.delete({ prefix: "any/" });
    await Promise.all(names.map((each) => client.put(bytes(`any/${each}`), "")));
    for (let [from, more] = ["", true]; more;) {
      const part = await readLevel(readerOf(""), "any/", from);
      level = merge(level, from, part);
      [from, more] = [part.children.at(-1)?.name ?? "", part.more];
    }
    const groups = Map.groupBy(names.toSorted(), (each) => each.replace(/\/.*/s, "/"));
    expect(level.children).toEqual(
      Array.from(groups, ([child, { length }]) => ({
        name: `any/${child}`,
        isFolder: child.endsWith("/"),
        keys: length,
      })),
    );
  });
  await fc.assert(property, { numRuns: 5, endOnFailure: true });
});

it("usage stops at its budget, and says how many keys it left out", async () => {
  for (let number = 0; number < 10; number++) await client.put(`large/${number}`, "x".repeat(BUDGET.bytes / 8));
  expect(await readSpace(readerOf(""), "large/")).toMatchObject({ others: { keys: 8 }, unread: 2 });
});

it("the history ends at a compaction, and its oldest version can still be read", async () => {
  for (const value of ["one", "two"]) await client.put("key", value);
  await client.compact((await client.put("other", "")).revision);
  await client.put("key", "three");
  const { latest, chosen } = await readHistory(readerOf(""), bytes("key"), 1);
  expect(latest).toMatchObject({ versions: [{ version: 3 }, { version: 2 }], end: "compacted" });
  expect(chosen).toEqual({ versions: [], end: "compacted" });
  expect(await readValue(readerOf(""), bytes("key"), latest.versions[1]?.lastRevision ?? 0)).toEqual({
    base64: btoa("two"),
  });
});

it("a member counts all watches, lists the first ones, and forgets those that end", async () => {
  const nodes = endpoints.map((url) => ({ name: url, url, state: "running" }));
  const stop = new AbortController();
  const ranges = ["", "a/", { start: "b", end: "x" }, ...Array.from({ length: 297 }, () => ({ key: "k" }))];
  for (const range of ranges) await client.watch(range, { signal: stop.signal }).begun;
  const listed = async () =>
    (await readWatches(nodes)).clients.map(({ count, ranges }) => ({
      count,
      listed: ranges.length,
      first: ranges.slice(0, 4).map(Object.values),
    }));
  const first = [
    ["prefix", "", null],
    ["prefix", "a/", null],
    ["range", "b", "x"],
    ["key", "k", null],
  ];
  await expect.poll(listed).toEqual([{ count: 300, listed: 256, first }]);
  stop.abort();
  await expect.poll(listed).toEqual([]);
});

it("a group shows who waits for a partition, and which partitions have no owner", async () => {
  for (const id of ["c1", "c2"]) {
    await contend(partName("orders", "partition", "eu/1"), id);
    await client
      .json()
      .put(`${partName("orders", "worker", id)}/${id}`, { value: id, partitions: ["eu/1", "us"] }, { lease: id });
  }
  const workers = [
    { value: "c1", owned: ["eu/1"], awaited: [] },
    { value: "c2", owned: [], awaited: ["eu/1"] },
  ];
  expect(await readLocks(readerOf(""), "orders")).toMatchObject({ locks: [], groups: [{ workers, unowned: ["us"] }] });
  expect((await readLocks(readerOf(""), "orders/~synod-w")).groups).toMatchObject([{ unowned: [] }]);
});
