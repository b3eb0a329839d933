import { setTimeout as delay } from "node:timers/promises";
import * as fc from "fast-check";
import { describe, expect, expectTypeOf, it, onTestFinished, vi } from "vitest";
import { z } from "zod";
import { systemClock } from "../../src/base/system/system-clock.ts";
import { pause } from "../../src/base/time/clock.ts";
import { keyBytes, keyText } from "../../src/client/values/key-text.ts";
import { UpdatePacer } from "../../src/client/values/update-pacer.ts";
import { type Client, type Schema, SynodError } from "../../src/index.ts";
import { start } from "./start.ts";

vi.mock("../../src/base/time/clock.ts", { spy: true });

const keysOf = async (client: Client): Promise<string[]> =>
  (await client.range("", { only: "keys" })).items.map(({ key }) => key);

describe("a value", () => {
  const user = z.object({ age: z.number() });
  /** Some libraries, such as valibot, give each part of a path as an object. */
  const validate = (value: unknown) =>
    user.safeParse(value).success
      ? { value: user.parse(value) }
      : { issues: [{ message: "no number", path: [{ key: "age" }] }] };
  const schemas: Schema<{ age: number }>[] = [user, { "~standard": { ...user["~standard"], validate } }];

  it.each(schemas)("is checked against schema %# by every read and write", async (schema) => {
    const { client } = await start();
    const users = client.json(schema);
    expectTypeOf(client.json(z.number())).toEqualTypeOf<Client<number>>();
    const wrong = { age: "old" } as never;
    await client.json().put("users/1", wrong);
    const reads = [
      users.get("users/1"),
      users.range("users/"),
      users.list("users/").next(),
      users.mirror("users/"),
      users.update("users/1", () => ({ age: 1 })),
      users.watch("users/", { from: 1 }).revisions().next(),
      users.watch("users/", { current: true }).begun,
    ];
    const writes = [
      users.put("new", wrong),
      users.update("new", () => wrong),
      users.register("new", wrong),
      users.transaction({ then: [{ put: "new", value: wrong }] }),
    ];
    const refusal = { code: "SYNOD_ERR_BAD_VALUE", message: expect.stringContaining("age: ") };
    await Promise.all([
      ...reads.map((call) => expect(call).rejects.toMatchObject({ ...refusal, key: "users/1" })),
      ...writes.map((call) => expect(call).rejects.toMatchObject(refusal)),
    ]);
    expect(await keysOf(client)).toEqual(["users/1"]);
  });

  it("is not written as JSON if that would change it", async () => {
    const { client } = await start();
    for (const value of [
      undefined,
      [undefined],
      new Date("never"),
      { a: Number.NaN },
      1n,
      new Map(),
      { a: Promise.resolve() },
      () => {},
    ])
      await expect(client.json().put("a", value)).rejects.toThrow("cannot be written as JSON");
    for (const value of [null, false, 0, "", [], { a: [{}] }]) {
      await client.json().put("a", value);
      expect((await client.json().get("a"))?.value).toEqual(value);
    }
  });

  it("is copied, so that the caller can reuse its bytes", async () => {
    const { client } = await start();
    const scratch = Buffer.alloc(1);
    await Promise.all(["a", "b"].map((letter) => client.bytes().put(scratch.fill(letter), scratch)));
    expect((await client.mirror("")).toJSON()).toEqual({ a: "a", b: "b" });
  });

  it("is not read as text if it is binary", async () => {
    const { client } = await start();
    await client.bytes().put("a", Uint8Array.of(0xff));
    await expect(client.get("a")).rejects.toThrow("client.bytes()");
  });
});

it("gives every key a string that leads back to it", async () => {
  await fc.assert(fc.property(fc.uint8Array(), (key) => Buffer.from(key).equals(keyBytes(keyText(key), "key"))));
});

it("returns results that survive JSON.stringify", async () => {
  const { client } = await start();
  const lease = await client.grantLease({ ttlMs: 60_000 });
  const results = [
    lease,
    await client.put("a", "1", { lease: lease.id }),
    await client.update("a", () => "2"),
    await client.get("a"),
    await client.range(""),
    await client.transaction({ then: [{ get: "a" }] }),
    await client.watch("a", { from: 3 }).revisions().next(),
    await client.lease(lease.id, { keys: true }),
    await client.leases(),
    await client.withLock("lock", () => client.leader("lock")),
    await client.status(),
  ];
  expect(JSON.parse(JSON.stringify(results))).toEqual(results);
  expect(JSON.stringify(await client.mirror("a"))).toBe('{"a":"2"}');
});

it("keeps every call inside its namespace", async () => {
  const { client } = await start();
  const outside = ["a", "shop/eu", "shop/eu0", "z"];
  for (const key of outside) await client.put(key, "outside");
  const eu = client.namespace("shop/").namespace("eu/");
  await eu.put("a", "1");
  await eu.put("b", "1", { ttlMs: 60_000 });
  await eu.update("c", () => "1");
  await eu.transaction({
    if: [{ key: "z", exists: false }],
    then: [{ transaction: { then: [{ put: "d", value: "" }] } }],
  });
  const registration = await eu.register("e", "1");
  await eu.oncePerTick("f", async () => expect(await client.leader("shop/eu/f")).toEqual(await eu.leader("f")), {
    everyMs: 1_000,
  });
  const inside = ["a", "b", "c", "d", "e"];
  expect([await keysOf(eu), [...(await eu.mirror({ start: "a" })).keys()]]).toEqual([inside, inside]);
  expect(await eu.range("", { after: "d", limit: 1 })).toMatchObject({ items: [{ key: "e" }] });
  await registration.close();
  await expect(eu.delete({ prefix: "" })).rejects.toThrow("allKeys");
  expect(await eu.delete({ prefix: "f" }, { ownKeys: true })).toMatchObject({ deleted: 1 });
  expect(await eu.delete({ allKeys: true })).toMatchObject({ deleted: 4 });
  expect(await keysOf(client)).toEqual(outside);
});

it.for([
  [["tenant1"], ["tenant10"]],
  [
    ["eu", "t1"],
    ["eu", "t10"],
  ],
  [["a", "b"], ["ab"]],
])("the namespaces %j and %j share no key, lock, tick or idempotency key", async (paths) => {
  const { client } = await start();
  const [one, other] = paths.map((path) => path.reduce<Client>((outer, name) => outer.namespace(name), client)) as [
    Client,
    Client,
  ];
  for (const each of [one, other]) {
    await each.put("a", "1", { idempotencyKey: "put".padEnd(256) });
    await each.transaction({ then: [{ put: "b", value: "1" }] }, { idempotencyKey: "transaction" });
    await each.delete("b", { idempotencyKey: "delete" });
    await each.put("a", "1", { idempotencyKey: "put".padEnd(256) });
    expect(await each.oncePerTick("job", () => {}, { everyMs: 3_600_000 })).toBe(true);
  }
  await other.withLock("x", async () => {
    expect([await one.leader("x"), await one.leader("0x")]).toEqual([null, null]);
    expect(await one.delete({ allKeys: true }, { ownKeys: true })).toMatchObject({ deleted: 2 });
  });
  expect((await other.range("")).items).toMatchObject([{ key: "a", version: 1 }]);
});

describe("an update with a TTL", () => {
  const ttlMs = 3_600_000;
  const count = (client: Client, sliding = false) =>
    client.json<number>().update("n", (n = 0) => n + 1, { ttlMs, sliding });

  it.for([false, true])("counts each call and leaves one lease, with sliding: %s", async (sliding) => {
    const { client, connect } = await start();
    await Promise.all([client, connect(), connect()].flatMap((each) => [1, 2, 3].map(() => count(each, sliding))));
    const before = await client.get("n");
    expect(await count(client, sliding)).toMatchObject({ value: 10 });
    const id = (await client.get("n"))?.lease as string;
    expect([id !== before?.lease, (await client.leases()).leases]).toMatchObject([sliding, [{ id, ttlMs }]]);
  });

  it("begins a new window if the old one ends between its read and its write", async () => {
    const { client } = await start();
    await client.put("n", "7");
    await count(client);
    const id = (await client.get("n"))?.lease as string;
    await client.update("n", (old) => (old === undefined ? "1" : client.revokeLease(id).then(() => "9")), { ttlMs });
    expect(await client.get("n")).toMatchObject({ value: "1", lease: expect.any(String) });
    await expect(client.update("n", () => "", { sliding: true })).rejects.toThrow("sliding needs ttlMs");
  });
});

describe("an update", () => {
  it("counts each call once, despite conflicts and lost answers", async () => {
    const { client, connect, service } = await start();
    service.mislay = (request) => (request % 17 === 0 ? new SynodError("SYNOD_ERR_OUTCOME_UNKNOWN") : null);
    const count = (each: Client) => Array.from({ length: 40 }, () => each.json<number>().update("n", (n = 0) => n + 1));
    const results = await Promise.all([client, connect(), connect()].flatMap(count));
    expect(new Set(results.map(({ value }) => value)).size).toBe(120);
    expect((await client.get("n"))?.value).toBe("120");
  });

  it.each([
    { queued: 0, longestMs: 128 },
    { queued: 1, longestMs: 30 },
  ])("backs off for at most $longestMs ms after 7 conflicts, with $queued queued", async ({ queued, longestMs }) => {
    const { client, connect } = await start();
    const other = connect();
    using _ = vi.spyOn(systemClock, "random").mockReturnValue(0);
    const pauses = vi.mocked(pause).mockClear();
    let attempts = 0;
    const losing = client.update("n", async () => ((attempts += 1) <= 7 && (await other.put("n", "other")), "first"));
    await Promise.all([losing, ...Array.from({ length: queued }, () => client.update("n", () => "second"))]);
    expect(Math.max(...pauses.mock.calls.map(([, ms]) => ms))).toBe(longestMs);
  });

  describe("after conflicts", () => {
    /** A client whose next update of "n" would pause for most of a second. */
    async function contended() {
      const { client, connect } = await start();
      const other = connect();
      let attempts = 0;
      await client.update("n", async () => {
        if ((attempts += 1) <= 4) await other.put("n", "other");
        return delay(400, "first");
      });
      return client;
    }

    it("begins at once if it has a signal, which may leave it little time", async () => {
      const client = await contended();
      const pauses = vi.spyOn(UpdatePacer.prototype, "pause");
      onTestFinished(() => pauses.mockRestore());
      await client.update("n", () => "second", { signal: new AbortController().signal });
      expect(pauses.mock.calls.map(([, maxMs]) => maxMs)).toEqual([0]);
    });

    it("does not pause beyond the client's close", async () => {
      const client = await contended();
      const settled = vi.fn();
      client.update("n", () => "second").then(settled, settled);
      await client.close();
      await delay(0);
      expect(settled).toHaveBeenCalled();
    });
  });

  it("does not write back less than it read", async () => {
    const { client } = await start();
    await client.json().put("a", { n: 1, email: "e" });
    const touch = (schema: Schema<unknown>): Promise<unknown> => client.json(schema).update("a", (value) => value);
    await expect(touch(z.object({ n: z.number() }))).rejects.toThrow("would lose them");
    await expect(touch(z.looseObject({ n: z.number().transform((n) => 2 * n) }))).rejects.toThrow("would lose them");
    expect(await touch(z.looseObject({ m: z.number().default(2) }))).toMatchObject({
      value: { n: 1, m: 2, email: "e" },
    });
  });

  it("has no conflict with others of the same client", async () => {
    const { client } = await start();
    let calls = 0;
    await Promise.all(Array.from({ length: 20 }, () => client.update("n", () => String((calls += 1)))));
    expect(calls).toBe(20);
  });

  it("writes nothing if its function throws or hangs, and keeps the lease", async () => {
    const { client } = await start();
    await client.put("a", "1", { ttlMs: 60_000 });
    await expect(client.update("a", () => Promise.reject(new Error("no")))).rejects.toThrow("no");
    await expect(client.update("a", () => new Promise(() => {}), { timeoutMs: 50 })).rejects.toMatchObject({
      code: "SYNOD_ERR_TIMEOUT",
    });
    await client.update("a", (value) => `${value}2`);
    expect(await client.get("a")).toMatchObject({ value: "12", version: 2, lease: expect.any(String) });
  });
});

describe.for([false, true])("a delete that returns its previous values, with a lost answer: %s", (losesAnswer) => {
  const keys = Array.from({ length: 100 }, (_, index) => `jobs/${100 + index}`);
  const remove = (range: string | { prefix: string }) => ({ delete: range, returnPrevious: true });

  it.for([
    { name: "a range", then: [remove({ prefix: "jobs/" })] },
    { name: "single keys", then: keys.map(remove) },
    { name: "a nested transaction", then: [{ transaction: { then: [remove({ prefix: "jobs/" })] } }] },
  ])("returns all of them for $name", async ({ then }) => {
    const { client, service } = await start();
    await Promise.all(keys.map((key) => client.put(key, "x".repeat(20_000))));
    const losses = losesAnswer ? [new SynodError("SYNOD_ERR_OUTCOME_UNKNOWN")] : [];
    service.mislay = () => losses.pop() ?? null;
    const { results } = await client.transaction({ then });
    const steps = results.flatMap((result) => (result.type === "transaction" ? result.results : result));
    const deletes = steps.filter((result) => result.type === "delete");
    expect(deletes.flatMap(({ previous }) => previous.map(({ key }) => key))).toEqual(keys);
  });
});

it("does not set `more` on a delete that asks for no previous values", async () => {
  const { client } = await start();
  await client.put("a", "1");
  expect((await client.transaction({ then: [{ delete: "a" }] })).results).toMatchObject([{ deleted: 1, more: false }]);
});

describe("a put with a TTL", () => {
  const ttlMs = 60_000;

  it("leaves one lease, however often it is repeated or refused", async () => {
    const { client } = await start();
    await Promise.all(Array.from({ length: 10 }, () => client.put("a", "1", { ttlMs })));
    await expect(client.put("a", "1", { ttlMs, prevRevision: 0 })).rejects.toMatchObject({ details: { revision: 11 } });
    expect((await client.leases()).leases).toMatchObject([{ id: (await client.get("a"))?.lease, ttlMs }]);
  });

  it("revokes no lease that somebody else uses", async () => {
    const { client } = await start();
    await client.put("a", "1", { lease: (await client.grantLease({ ttlMs })).id });
    await client.put("a", "2", { ttlMs });
    await client.put("b", "1", { lease: (await client.get("a"))?.lease as string });
    await client.put("a", "3", { ttlMs });
    expect((await client.leases()).leases).toHaveLength(3);
  });
});
