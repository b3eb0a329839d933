import { expect, it } from "vitest";
import { RawClient } from "../../../src/client/raw-client.ts";
import { partName } from "../../../src/store/locks/recipe-names.ts";
import { start, type Started } from "../../client/start.ts";

interface Page {
  readonly code?: string;
  readonly revision: number;
  readonly locks: readonly object[];
  readonly cursor?: string;
}

async function contend({ client }: Started, name: string, ...ids: string[]): Promise<void> {
  for (const id of ids) {
    await client.grantLease({ id, ttlMs: 600_000 });
    await client.put(`${name}/${id}`, id, { lease: id });
  }
}

async function list({ url }: Started, query: string): Promise<Page> {
  return (await (await fetch(`${url}/v1/locks?${query}`)).json()) as Page;
}

it("lists locks, semaphores and partitions with their holders and waiters", async () => {
  const site = await start();
  await contend(site, "job", "b", "a");
  await contend(site, partName("orders", "partition", "eu/1"), "c");
  await contend(site, partName("pool", "limit", 2), "f", "e", "d");
  const holder = { key: "job/b", token: 2, lease: "b", value: btoa("b"), place: 0, remainingMs: expect.any(Number) };
  expect(await list(site, "")).toMatchObject({
    revision: 7,
    more: false,
    locks: [
      { name: "job", kind: "lock", count: 2, holders: [holder], waiters: [{ lease: "a", place: 1 }] },
      { name: "orders", kind: "partition", partition: "eu/1", holders: [{ lease: "c" }], waiters: [] },
      {
        name: "pool",
        kind: "semaphore",
        limit: 2,
        holders: [{ lease: "f" }, { lease: "e" }],
        waiters: [{ lease: "d" }],
      },
    ],
  });
  expect((await list(site, "prefix=job/")).locks).toMatchObject([{ name: "job" }]);
  expect((await list(site, "prefix=job/a")).locks).toEqual([]);
});

it("a cursor keeps the prefix and the revision, and continues a long queue", async () => {
  const site = await start();
  site.service.cluster = "1".repeat(32);
  await contend(site, "job", "c", "b", "a");
  await contend(site, "other", "d");
  const { cursor, revision, locks } = await list(site, "prefix=job&limit=2");
  expect(locks).toMatchObject([{ count: 3, holders: [{ lease: "c" }], waiters: [{ lease: "b" }] }]);
  await site.client.revokeLease("a");
  const rest = { name: "job", count: 3, holders: [], waiters: [{ lease: "a", place: 2, remainingMs: 0 }] };
  expect(await list(site, `cursor=${cursor}`)).toMatchObject({ revision, more: false, locks: [rest] });

  const codeOf = async (query: string) => (await list(site, query)).code;
  for (const query of [`cursor=${cursor}&prefix=other`, "cursor=1", "cursor=2~9~0~AAAAA~x", "limit=0", "limit=10001"])
    expect(await codeOf(query), query).toBe("SYNOD_ERR_BAD_REQUEST");
  expect(await codeOf(`cursor=${cursor?.replace(/\.1/, ".2")}`)).toBe("SYNOD_ERR_OTHER_CLUSTER");
  expect(await codeOf(`cursor=9${cursor}`)).toBe("SYNOD_ERR_FUTURE_REVISION");
  await site.client.compact(revision + 1);
  expect(await codeOf(`cursor=${cursor}`)).toBe("SYNOD_ERR_COMPACTED");
});

it("a page of the client protocol cannot start outside the prefix that was authorized", async () => {
  const { endpoint } = await start();
  const raw = new RawClient({ endpoints: [endpoint] });
  const from = { start: Buffer.from("a"), skip: 0 };
  const query = { type: "locks", prefix: Buffer.from("b"), revision: 0, limit: 1, brief: false, from } as const;
  await expect(raw.read(query, {})).rejects.toMatchObject({ code: "SYNOD_ERR_BAD_REQUEST" });
  await raw.calls.close();
});
