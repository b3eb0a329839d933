import { Readable } from "node:stream";
import { describe, expect, it, onTestFinished } from "vitest";
import { type Client, type Page, SynodError, type Watch } from "../../src/index.ts";
import { holdLock } from "../harness/hold-lock.ts";
import { start } from "./start.ts";

const HOUR_MS = 3_600_000;
const DATA = ["jobs/1", "jobs/2", "jobs/3"];
const OWN_KEYS = 4;
const keysOf = (entries: readonly { readonly key: string }[]): string[] => entries.map(({ key }) => key);

/** Three keys of data, with synod's own keys before, between and behind them. */
async function crowded() {
  const started = await start();
  const { client } = started;
  const { id: lease } = await client.keepLease({ ttlMs: HOUR_MS });
  const lock = await holdLock(client, "jobs/0", { ttlMs: HOUR_MS });
  for (const key of DATA) await client.put(key, "1");
  await client.oncePerTick("jobs/1", () => {}, { everyMs: HOUR_MS });
  const locks = [lock, await holdLock(client, "jobs/2", { lease }), await holdLock(client, "jobs/3", { lease })];
  onTestFinished(async () => void (await Promise.allSettled(locks.map(({ release }) => release()))));
  return { ...started, lock, lease, revision: started.service.state.revision };
}

async function keysUpTo(revision: number, watch: Watch<unknown>): Promise<string[]> {
  const keys: string[] = [];
  for await (const each of watch.revisions()) {
    keys.push(...keysOf(each.changes));
    if (each.revision >= revision) break;
  }
  return keys;
}

type Read = (client: Client<unknown>, options: { ownKeys?: true }, revision: number) => Promise<string[]>;

const READS: Record<string, Read> = {
  list: async (client, options) => keysOf(await Readable.from(client.list("jobs/", options)).toArray()),
  range: async (client, options) => keysOf((await client.range({ start: "j" }, options)).items),
  mirror: async (client, options) => [...(await client.mirror("jobs/", options)).keys()],
  "a watch with `current`": (client, options, at) => keysUpTo(at, client.watch("", { ...options, current: true })),
  "a range in a transaction": async (client, options) => {
    const { results } = await client.transaction({ then: [{ range: { prefix: "jobs/" } }] }, options);
    return keysOf((results[0] as Page).items);
  },
};

describe("synod's own keys", () => {
  it.for(Object.entries(READS))("are left out of %s in every format, unless the caller asks", async ([, read]) => {
    const { client, revision } = await crowded();
    for (const view of [client, client.json(), client.bytes()])
      expect(await read(view as Client<unknown>, {}, revision)).toEqual(DATA);
    expect(await read(client as Client<unknown>, { ownKeys: true }, revision)).toHaveLength(DATA.length + OWN_KEYS);
  });

  it("count for no limit, page or order, now or in the past", async () => {
    const { client, revision, lock } = await crowded();
    await lock.release();
    for (const at of [0, revision]) {
      const page = async (options: object): Promise<unknown[]> => {
        const { items, more, count } = await client.range("jobs/", { limit: 1, revision: at, ...options });
        return [keysOf(items).join(), more, count];
      };
      expect(await page({ only: "count" })).toEqual(["", false, 3]);
      expect(await page({})).toEqual(["jobs/1", true, 3]);
      expect(await page({ after: "jobs/2" })).toEqual(["jobs/3", false, 1]);
      expect(await page({ order: { by: "modRevision", descending: true } })).toEqual(["jobs/3", true, 3]);
    }
  });

  it("move the position of a watch, which yields neither their puts nor their deletes", async () => {
    const { client, revision, lock } = await crowded();
    await lock.release();
    expect(await keysUpTo(revision + 1, client.watch("jobs/", { from: 1 }))).toEqual(DATA);
    const { key } = lock.guard;
    expect(await keysUpTo(revision + 1, client.watch({ key }, { from: 1 }))).toEqual([key, key]);
    expect(await keysUpTo(revision + 1, client.watch("jobs/0", { from: 1, ownKeys: true }))).toEqual([key, key]);
  });

  it("outlast the delete of a prefix, and meet no condition on a range", async () => {
    const { client, lock } = await crowded();
    expect(await client.delete({ prefix: "jobs/" })).toMatchObject({ deleted: 3 });
    const isEmpty = { if: [{ prefix: "jobs/", exists: false }] };
    const nested = { then: [{ transaction: isEmpty }] };
    expect((await client.transaction(nested)).results).toMatchObject([{ succeeded: true }]);
    expect((await client.transaction(nested, { ownKeys: true })).results).toMatchObject([{ succeeded: false }]);
    expect(await client.get(lock.guard.key)).toMatchObject({ createRevision: lock.token });
    expect(await client.delete({ allKeys: true }, { ownKeys: true })).toMatchObject({ deleted: OWN_KEYS });
  });

  it("are left out of the keys of a lease, and of a result that is read again", async () => {
    const { client, service, lease } = await crowded();
    expect((await client.lease(lease, { keys: true })).keys).toEqual([]);
    expect((await client.lease(lease, { keys: true, ownKeys: true })).keys).toHaveLength(2);
    const { revision } = service.state;
    const losses = [new SynodError("SYNOD_ERR_OUTCOME_UNKNOWN")];
    service.mislay = () => (service.state.revision > revision ? (losses.pop() ?? null) : null);
    const range = { prefix: "jobs/" };
    const { results } = await client.json().transaction({ then: [{ range }, { delete: range, returnPrevious: true }] });
    const entries = DATA.map((key) => ({ key }));
    expect([results, losses]).toMatchObject([[{ items: entries }, { previous: entries }], []]);
  });
});

describe("a user's key", () => {
  it("is never left out, although it resembles one of synod's own", async () => {
    const { client } = await start();
    const { id: lease } = await client.grantLease({ ttlMs: HOUR_MS });
    const keys = [`web/${lease}`, "home/~synod", "a/notes~synod", "a/1~synod/b", "1~synod", "a/last-tick"].sort();
    for (const key of keys) await client.put(key, "", { lease });
    expect(keysOf((await client.range("")).items)).toEqual(keys);
  });

  it("is refused by every write if it would be left out", async () => {
    const client = (await start()).client.namespace("a");
    const key = "1f~synod";
    for (const write of [
      () => client.put(key, ""),
      () => client.put(key, "", { ttlMs: HOUR_MS }),
      () => client.update(key, () => ""),
      () => client.register(key, ""),
      () => client.transaction({ else: [{ transaction: { then: [{ put: key, value: "" }] } }] }),
    ])
      await expect(write()).rejects.toMatchObject({
        code: "SYNOD_ERR_BAD_REQUEST",
        message: expect.stringContaining("leave it out"),
      });
    expect(await client.put(key, "a copy", { ownKeys: true })).toEqual({ revision: 2 });
  });
});
