import { describe, expect, it, onTestFinished } from "vitest";
import { z } from "zod";
import * as library from "../../../src/index.ts";
import type { FakeService } from "../../server/http/fake-service.ts";
import { startApi } from "../../server/http/fixture.ts";
import { AMBIGUOUS_TRANSACTIONS, isRecord, mistakesIn, wholeTransaction, wrongJson } from "./mistakes.ts";
import { holdLock } from "../../harness/hold-lock.ts";
import { systemClock } from "../../../src/base/system/system-clock.ts";

const { SynodClient, SynodError } = library;
const REFUSED = ["SYNOD_ERR_BAD_REQUEST", "SYNOD_ERR_TTL"];

/** Fields for which `undefined` would drop a condition or widen a range. */
const NEVER_UNDEFINED = new Set(
  `guard key token prevRevision idempotencyKey if then else exists prefix start end not greater less version modRevision
  createRevision put delete get range transaction allKeys endpoints`.split(/\s+/),
);

function wrongValues(valid: unknown, name: string): readonly unknown[] {
  const unset = NEVER_UNDEFINED.has(name) || name === "lease" ? [undefined] : [];
  const forgottenAwait = isRecord(valid) ? [Promise.resolve(valid), new Map(Object.entries(valid))] : [];
  const noNumber = typeof valid === "number" ? [Number.NaN] : [];
  const hole = Array.isArray(valid) ? [Object.assign([], { length: 1 })] : [];
  return [...wrongJson(valid), ...unset, ...forgottenAwait, ...noNumber, ...hole];
}

async function start(): Promise<{ client: library.SynodClient; service: FakeService; endpoint: string }> {
  const { endpoint, service } = await startApi();
  const client = new SynodClient({ endpoints: [endpoint] });
  onTestFinished(() => client.close());
  return { client, service, endpoint };
}

/** The code with which a call fails, whether it throws, rejects, or fails at its first page. */
async function outcomeOf(call: () => unknown): Promise<string> {
  try {
    const result = (await call()) as Partial<AsyncGenerator> | null | undefined;
    await result?.next?.();
    return "accepted";
  } catch (error) {
    return error instanceof SynodError ? error.code : String(error);
  }
}

/** Valid arguments with every option, for each method. The first list has all parameters, if there are any. */
type Calls = Readonly<Record<string, readonly (readonly unknown[])[]>>;

function methodsOf(object: object): string[] {
  if (object === Object.prototype || object === Map.prototype) return [];
  const prototype = Object.getPrototypeOf(object) as object;
  const own = Object.entries(Object.getOwnPropertyDescriptors(object))
    .filter(([name, { value }]) => name !== "constructor" && typeof value === "function")
    .map(([name]) => name);
  return [...own, ...methodsOf(prototype)];
}

/** Makes every mistake in every call. Returns those that were not refused, and the valid calls that were. */
async function walk(target: object, calls: Calls): Promise<string[]> {
  expect(Object.keys(calls).sort()).toEqual(methodsOf(target).sort());
  const faults: string[] = [];
  for (const [name, lists] of Object.entries(calls)) {
    const run = (args: readonly unknown[]): Promise<string> =>
      outcomeOf(() => Reflect.apply(Reflect.get(target, name) as () => unknown, target, args));
    for (const args of lists) {
      const mistakes = args.flatMap((argument, index) =>
        mistakesIn(argument, wrongValues).map(({ where, value }) => ({
          where: `${name}, argument ${index}${where}`,
          args: args.with(index, value),
        })),
      );
      if (args === lists[0]) mistakes.push({ where: `${name}, one more argument`, args: [...args, { guard: {} }] });
      for (const mistake of mistakes) {
        const outcome = await run(mistake.args);
        if (!REFUSED.includes(outcome)) faults.push(`${mistake.where}: ${outcome}`);
      }
      const outcome = await run(args);
      if (!/^(accepted|SYNOD_ERR_.*)$/.test(outcome) || REFUSED.includes(outcome)) faults.push(`${name}: ${outcome}`);
    }
  }
  return faults;
}

describe("a mistake in any place of any argument is refused", () => {
  it("by the only class that takes input", () => {
    expect(Object.keys(library).sort()).toEqual(["SynodClient", "SynodError"]);
  });

  it("by the constructor", async () => {
    const { endpoint } = await start();
    const options = { endpoints: [endpoint], timeoutMs: 60_000, maxOutstanding: 9 };
    const withCredentials = { ...options, credentials: { token: () => "t", servername: "localhost" } };
    const accepted = [];
    for (const { where, value } of mistakesIn(withCredentials, (valid, name) =>
      wrongValues(valid, name === "token" ? "" : name),
    )) {
      if (!REFUSED.includes(await outcomeOf(() => new SynodClient(value as never).close()))) accepted.push(where);
    }
    expect(accepted).toEqual([]);
    await new SynodClient({ ...withCredentials, clock: systemClock }).close();
    expect(() => new SynodClient({ endpoints: [`http://root:secret@${endpoint}`] })).toThrow("no user name");
    for (const ca of ["ca.crt", Buffer.alloc(0)])
      expect(() => new SynodClient({ ...options, credentials: { ca } } as never)).toThrow("must be PEM text");
    expect(() => Reflect.construct(SynodClient, [options, { credentials: "c" }])).toThrow("too many arguments");
  });

  it("by each method of the client", async () => {
    const { client } = await start();
    const { signal } = new AbortController();
    const call = { timeoutMs: 60_000, signal };
    const read = { ...call, consistency: "local" };
    const page = { ...read, revision: 1, only: "keys", ownKeys: true };
    const once = { ...call, idempotencyKey: "once", ownKeys: true };
    const kept = { ttlMs: 60_000, renewWhile: async () => true, signal };
    const work = (): string => "done";
    const selection = { limit: 5, after: "a", order: { by: "key", descending: false }, filter: { minModRevision: 1 } };
    const calls: Calls = {
      put: [
        ["a", "v", { ...once, prevRevision: 1, lease: "7" }],
        ["a", "v", { ttlMs: 5_000 }],
      ],
      delete: [["a", { ...once, prevRevision: 1 }], [{ prefix: "a" }], [{ start: "a", end: "b" }]],
      transaction: [[{}, once], [wholeTransaction("a", "7")]],
      get: [["a", { ...read, revision: 1 }]],
      range: [["a", { ...page, ...selection }], [{ start: "a", end: "b" }], [{ key: "a" }]],
      list: [[{ prefix: "a" }, page]],
      grantLease: [[{ ttlMs: 5_000, id: "7" }, call]],
      renewLease: [["7", call]],
      revokeLease: [["7", call]],
      lease: [["7", { ...read, keys: true }]],
      leases: [[read]],
      compact: [[1, call]],
      watch: [[{ prefix: "a" }, { current: false, from: 1, previous: true, signal }]],
      keepLease: [[kept]],
      withLock: [
        ["own", work, { ...kept, waitMs: 0, value: "v" }],
        ["shared", work, { lease: (await client.keepLease()).id }],
      ],
      withLocks: [[["one", "two"], work, { ...kept, value: "v", waitMs: 60_000 }]],
      withSemaphore: [["semaphore", work, { ...kept, value: "v", waitMs: 60_000, limit: 2 }]],
      sharePartitions: [["group", ["a"], work, { ...kept, value: "v", signal: AbortSignal.abort() }]],
      whileLeading: [["election", work, { ...kept, value: "v" }]],
      oncePerTick: [["job", work, { ...kept, value: "v", everyMs: 1_000, at: new Date(), catchUp: true }]],
      leader: [["election", call]],
      watchLeader: [["election", { signal }]],
      register: [["key", "v", kept]],
      update: [["a", work, { ...call, ttlMs: 5_000, sliding: true }]],
      mirror: [["a", { ...call, ownKeys: true }]],
      json: [[z.number()]],
      bytes: [[]],
      text: [[]],
      namespace: [["shop/"]],
      fenced: [[{ key: "lock", token: 1 }]],
      on: [["warning", work]],
      status: [[call]],
      isLeading: [["election"]],
      close: [[{ timeoutMs: 60_000 }]],
    };
    expect(await walk(client, calls)).toEqual([]);
  });

  it("by each method of what the client returns", async () => {
    const { client } = await start();
    const { signal } = new AbortController();
    const faults = [
      ...(await client.withLock("a", (lock) => walk(lock, { confirm: [], proclaim: [["v", { signal }]] }))),
      ...(await walk(await client.register("c", "v"), { update: [["w", { signal }]], close: [] })),
      ...(await walk(await client.keepLease(), { close: [] })),
      ...(await walk(await client.mirror("d"), {
        onChange: [[() => {}]],
        close: [],
        toJSON: [],
        set: [],
        delete: [],
        clear: [],
      })),
      ...(await walk(client.watch("d"), { close: [], revisions: [] })),
    ];
    expect(faults).toEqual([]);
  });
});

describe("a write", () => {
  it.each(AMBIGUOUS_TRANSACTIONS)("is not sent for the transaction %j", async (request) => {
    const { client, service } = await start();
    expect([await outcomeOf(() => client.transaction(request)), service.requests]).toEqual([REFUSED[0], 0]);
  });

  it("is guarded by a guard in the transaction, as over HTTP", async () => {
    const { client } = await start();
    const lock = await holdLock(client, "a");
    const { guard } = lock;
    await client.transaction({ guard, then: [{ put: "k", value: "held" }] });
    await lock.release();
    const late = client.transaction({ guard, then: [{ put: "k", value: "lost" }] });
    await expect(late).rejects.toMatchObject({ code: "SYNOD_ERR_LOCK_LOST" });
    expect(await client.get("k")).toMatchObject({ version: 1 });
  });

  it("deletes every key if it says so", async () => {
    const { client, service } = await start();
    service.change(["\0", "a", "\u{10ffff}"]);
    const { results } = await client.transaction({ then: [{ delete: { allKeys: true } }] });
    expect(results).toMatchObject([{ deleted: 3 }]);
  });

  it.each([
    ["modRevision", "prevRevision"],
    ["prevrevision", "prevRevision"],
    ["ttl", "ttlMs"],
    ["expireIn", "ttlMs"],
    ["singal", "signal"],
  ])("with the option %s is refused with a hint at %s", async (given, meant) => {
    const { client } = await start();
    await expect(client.put("k", "v", { [given]: 1 })).rejects.toThrow(`field "${given}". Did you mean "${meant}"?`);
  });

  it("with `when` is refused with a hint at `if`, although `then` is spelled more like it", async () => {
    const { client } = await start();
    await expect(client.transaction({ when: [], then: [] } as never)).rejects.toThrow('Did you mean "if"?');
  });
});

it("refuses options that would be ignored next to each other", async () => {
  const { client } = await start();
  await expect(client.range({ key: "a" }, { after: "b" })).rejects.toThrow("not with a key");
  for (const order of [{ by: "key", descending: true }, { by: "modRevision" }] as const)
    await expect(client.range("a", { after: "b", order })).rejects.toThrow("ascending order of keys");
  await expect(client.withLock("a", () => {}, { lease: "7", ttlMs: 1_000 })).rejects.toThrow("shared lease");
  await expect(client.put("a", "v", { lease: "7", ttlMs: 1_000 })).rejects.toThrow("does not go with lease");
  await expect(client.delete({ prefix: "a" }, { prevRevision: 2 })).rejects.toThrow("only with one key");
});

it("takes `undefined` for an option that only tunes a call", async () => {
  const { client } = await start();
  const unset = { timeoutMs: undefined, limit: undefined, after: undefined };
  expect(await client.range("a", unset as never)).toMatchObject({ count: 0 });
});

it("lets an event emitter call a method that has no options", async () => {
  const { client } = await start();
  const { close, signal } = await client.keepLease();
  await Reflect.apply(close, process, ["SIGTERM", 15]);
  expect(signal.aborted).toBe(true);
});
