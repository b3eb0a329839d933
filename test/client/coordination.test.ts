import { describe, expect, it } from "vitest";
import type { SynodClient } from "../../src/client/client.ts";
import { LIMITS } from "../../src/base/limits.ts";
import { SynodError } from "../../src/base/errors/synod-error.ts";
import { start } from "./start.ts";

const unknownOnce = (request: number): SynodError | null =>
  request === 1 ? new SynodError("SYNOD_ERR_OUTCOME_UNKNOWN") : null;

describe("a transaction", () => {
  it("changes several keys if its conditions hold", async () => {
    const { client } = await start();
    await client.put("a", "1");
    const move = {
      if: [{ key: "a", value: "1" }],
      then: [{ delete: "a" }, { put: "b", value: "1" }],
      else: [{ get: "a" }],
    };
    expect(await client.transaction(move)).toEqual({
      revision: 3,
      succeeded: true,
      results: [
        { type: "delete", revision: 3, deleted: 1, previous: [], more: false },
        { type: "put", revision: 3, previous: null },
      ],
    });
    expect(await client.transaction(move)).toMatchObject({ revision: 3, succeeded: false, results: [{ count: 0 }] });
  });

  it("returns what it read, although its first answer was lost", async () => {
    const then = [
      { get: "a" },
      { put: "a", value: "new", returnPrevious: true },
      { get: "a" },
      { range: { prefix: "" } },
      { transaction: { then: [{ delete: { prefix: "b" }, returnPrevious: true }] } },
      { range: { prefix: "" }, limit: 1 },
    ];
    const run = async (isLost: boolean): Promise<unknown> => {
      const { client, service } = await start();
      for (const key of ["a", "b", "c"]) await client.put(key, "old");
      const { requests } = service;
      if (isLost) service.mislay = (request) => unknownOnce(request - requests);
      return client.transaction({ then });
    };
    expect(await run(true)).toEqual(await run(false));
  });

  it("says that it was executed, if it cannot return what it read", async () => {
    const { client } = await start();
    const lost = { code: "SYNOD_ERR_RESULT_LOST", retryable: false, details: { succeeded: true } };
    await client.put("a", "x");
    await expect(client.json().transaction({ then: [{ get: "a" }] })).rejects.toMatchObject(lost);
  });

  it("is checked before it is sent", async () => {
    const { client, service } = await start();
    await client.put("a", "0");
    const { requests } = service;
    const put = { put: "a", value: "1" };
    await expect(client.transaction({ then: [put, put] })).rejects.toMatchObject({ code: "SYNOD_ERR_TRANSACTION" });
    await expect(client.transaction({ if: [{ key: "a" } as never] })).rejects.toMatchObject({
      code: "SYNOD_ERR_BAD_REQUEST",
    });
    expect(service.requests).toBe(requests);
  });
});

describe("a guard", () => {
  it("lets writes happen only while the lock is held", async () => {
    const { client } = await start();
    const { revision: token } = await client.put("lock", "");
    const guard = { key: "lock", token };
    expect(await client.fenced(guard).put("a", "1")).toEqual({ revision: 3 });
    expect(await client.fenced(guard).transaction({ then: [{ get: "a" }] })).toMatchObject({
      succeeded: true,
      results: [{ type: "range", count: 1 }],
    });
    await client.delete("lock");
    await client.put("lock", "of somebody else");
    const lost = { code: "SYNOD_ERR_LOCK_LOST" };
    await expect(client.fenced(guard).put("a", "2")).rejects.toMatchObject(lost);
    await expect(client.fenced(guard).delete("a")).rejects.toMatchObject(lost);
    await expect(client.fenced(guard).transaction({ then: [{ delete: "a" }] })).rejects.toMatchObject(lost);
    expect((await client.get("a"))?.version).toBe(1);
  });

  it("does not replace prevRevision", async () => {
    const { client } = await start();
    const guard = { key: "lock", token: (await client.put("lock", "")).revision };
    await client.put("a", "1");
    const refused = { code: "SYNOD_ERR_PRECONDITION", details: { revision: 3 } };
    await expect(client.fenced(guard).put("a", "2", { prevRevision: 0 })).rejects.toMatchObject(refused);
    await expect(client.fenced(guard).delete("a", { prevRevision: 2 })).rejects.toMatchObject(refused);
    expect((await client.get("a"))?.version).toBe(1);
    expect(await client.fenced(guard).delete("a", { prevRevision: 3 })).toEqual({ revision: 4, deleted: 1 });
    expect(await client.fenced(guard).delete("a")).toEqual({ revision: 4, deleted: 0 });
  });

  it("needs the token of a lock", async () => {
    const { client, service } = await start();
    for (const token of [0, -1, 1.5]) expect(() => client.fenced({ key: "lock", token })).toThrow("fencing token");
    expect(service.requests).toBe(0);
  });
});

describe("a lease", () => {
  it("says so if it has more keys than one answer holds", async () => {
    const { client } = await start();
    const { id: lease } = await client.grantLease({ ttlMs: 600_000 });
    for (let row = 0; row <= LIMITS.listedLeases.value / 100; row++)
      await client.transaction({
        then: Array.from({ length: 100 }, (_, at) => ({ put: `${row}/${at}`, value: "", lease })),
      });
    const { keys, more } = await client.lease(lease, { keys: true });
    expect([keys.length, more]).toEqual([LIMITS.listedLeases.value, true]);
  });

  it("deletes its keys when it is revoked", async () => {
    const { client } = await start();
    const { id } = await client.grantLease({ ttlMs: 10_000 });
    expect(id).toMatch(/^[0-7]?[0-9a-f]{1,15}$/);
    await client.put("a", "1", { lease: id });
    expect((await client.get("a"))?.lease).toBe(id);
    const status = { id, ttlMs: 10_000, remainingMs: 10_000 };
    expect(await client.lease(id, { keys: true })).toEqual({ lease: status, keys: ["a"], more: false });
    expect(await client.leases()).toEqual({ leases: [status], more: false });
    expect(await client.renewLease(id)).toEqual({ id, ttlMs: 10_000 });
    expect(await client.revokeLease(id)).toEqual({ revision: 3, deleted: 1 });
    expect(await client.get("a")).toBeNull();
    expect(await client.lease(id)).toEqual({ lease: null, keys: [], more: false });
    await expect(client.renewLease(id)).rejects.toMatchObject({ code: "SYNOD_ERR_NO_SUCH_LEASE" });
    await expect(client.put("a", "1", { lease: id })).rejects.toMatchObject({ code: "SYNOD_ERR_NO_SUCH_LEASE" });
  });

  it("is granted once although the answer was lost", async () => {
    const { client, service } = await start();
    service.mislay = unknownOnce;
    const { id } = await client.grantLease({ ttlMs: 10_000 });
    expect(await client.leases()).toMatchObject({ leases: [{ id }] });
  });

  it("has a TTL from one second to 30 days", async () => {
    const { client } = await start();
    for (const ttlMs of [-1, 999, 1_000.5, Number.NaN, 30 * 24 * 3_600_000 + 1])
      await expect(client.grantLease({ ttlMs })).rejects.toMatchObject({ code: "SYNOD_ERR_TTL" });
    await client.grantLease({ ttlMs: 1_000, id: "5" });
    await expect(client.grantLease({ ttlMs: 1_000, id: "5" })).rejects.toMatchObject({
      code: "SYNOD_ERR_LEASE_EXISTS",
    });
  });
});

describe("an older revision", () => {
  it("can be read page by page until it is compacted", async () => {
    const { client } = await start();
    for (const key of ["a", "b", "c"]) await client.put(key, "1");
    const first = await client.range("", { limit: 2 });
    await client.delete("c");
    await client.put("b", "2");
    const { revision } = first;
    const next = await client.range("", { after: "b", revision });
    expect([first.count, next.items.map(({ key }) => key), next.revision]).toEqual([3, ["c"], 6]);
    expect((await client.get("b", { revision }))?.modRevision).toBe(3);
    await client.compact(6);
    await expect(client.get("b", { revision })).rejects.toMatchObject({
      code: "SYNOD_ERR_COMPACTED",
      details: { compactRevision: 6 },
    });
    await expect(client.get("b", { revision: 7 })).rejects.toMatchObject({ code: "SYNOD_ERR_FUTURE_REVISION" });
  });

  it("reads all pages of a range as of one moment", async () => {
    const { client } = await start();
    // Each value fills a page.
    for (const key of ["a", "b", "c", "d"]) await client.put(key, "old".padEnd(1_100_000));
    const seen: string[] = [];
    for await (const { key, value } of client.list("")) {
      seen.push(`${key}=${value.trim()}`);
      await client.put("d", "new");
    }
    expect(seen).toEqual(["a=old", "b=old", "c=old", "d=old"]);
  });

  it("is one of the ways to name, filter and sort a range", async () => {
    const { client } = await start();
    for (const key of ["a", "b", "c", "a"]) await client.put(key, "1");
    const keys = async (...parameters: Parameters<SynodClient["range"]>): Promise<string> =>
      (await client.range(...parameters)).items.map(({ key }) => key).join("");
    expect(await keys({ start: "b" })).toBe("bc");
    expect(await keys({ start: "a", end: "c" })).toBe("ab");
    expect(await keys({ key: "b" })).toBe("b");
    expect(await keys("", { order: { by: "modRevision", descending: true } })).toBe("acb");
    const filter = { minModRevision: 4, maxModRevision: 0, minCreateRevision: 0, maxCreateRevision: 3 };
    expect(await keys("", { filter })).toBe("a");
    await expect(client.range({ start: "b", end: "a" })).rejects.toMatchObject({ code: "SYNOD_ERR_BAD_REQUEST" });
  });
});
