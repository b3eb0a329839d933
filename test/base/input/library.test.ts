import { describe, expect, it, onTestFinished } from "vitest";
import * as library from "../../../src/index.ts";
import type { FakeService } from "../../server/http/fake-service.ts";
import { startApi } from "../../server/http/fixture.ts";
import { AMBIGUOUS_TRANSACTIONS, isRecord, mistakesIn, wholeTransaction, wrongJson } from "./mistakes.ts";
import { systemClock } from "../../../src/base/system/system-clock.ts";

const { SynodClient, SynodError } = library;
const REFUSED = ["SYNOD_ERR_BAD_REQUEST", "SYNOD_ERR_TTL"];

/** Fields for which `undefined` would drop a condition or widen a range. */
const NEVER_UNDEFINED = new Set(
  `guard key token prevRevision idempotencyKey if then else exists prefix start end not greater less version modRevision
  createRevision put delete get range transaction allKeys endpoints`.split(/\s+/),
);

function wrongValues(valid: unknown, name: string): readonly unknown[] {
  const unset = NEVER_UNDEFINED.has(name) || (name === "lease" && typeof valid === "bigint") ? [undefined] : [];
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
  const prototype = Object.getPrototypeOf(object) as object;
  if (prototype === Object.prototype) return [];
  const own = Object.entries(Object.getOwnPropertyDescriptors(prototype))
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
    expect(Object.keys(library).sort()).toEqual(["ERRORS", "SynodClient", "SynodError"]);
  });

  it("by the constructor", async () => {
    const { endpoint } = await start();
    const options = { endpoints: [endpoint], session: true, timeoutMs: 60_000, maxOutstanding: 9 };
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
    const call = { timeoutMs: 60_000 };
    const read = { ...call, consistency: "local" };
    const page = { ...read, revision: 1, limit: 5, only: "keys" };
    const guarded = { ...call, guard: { key: "lock", token: 1 }, idempotencyKey: "once" };
    const { signal } = new AbortController();
    const kept = { ttlMs: 60_000, renewWhile: async () => true };
    const waiting = { waitMs: 0, signal, onRetry: () => {} };
    const selection = { after: "a", order: { by: "key", descending: false }, filter: { minModRevision: 1 } };
    const calls: Calls = {
      put: [["a", "v", { ...guarded, prevRevision: 1, lease: 7n }]],
      delete: [["a", { ...guarded, prevRevision: 1 }]],
      transaction: [[{}, guarded], [wholeTransaction(Buffer.from("a"), 7n)]],
      get: [["a", { ...read, revision: 1 }]],
      range: [["a", { ...page, ...selection }], [{ start: "a", end: "b" }], [{ key: "a" }]],
      pages: [[{ prefix: "a" }, page]],
      grantLease: [[{ ttlMs: 5_000, id: 7n }, call]],
      renewLease: [[7n, call]],
      revokeLease: [[7n, call]],
      lease: [[7n, { ...read, keys: true }]],
      leases: [[read]],
      compact: [[1, call]],
      watch: [[{ prefix: "a" }, { current: false, from: 1, previous: true, signal }]],
      keepLease: [[kept]],
      lock: [
        ["own", { ...kept, ...waiting }],
        ["shared", { ...waiting, lease: await client.keepLease() }],
      ],
      elect: [["election", { ...kept, ...waiting, value: "v" }]],
      leader: [["election"]],
      watchLeader: [["election", { signal }]],
      register: [["key", "v", { ...kept, signal, onRetry: () => {} }]],
      status: [[call]],
      close: [],
    };
    expect(await walk(client, calls)).toEqual([]);
  });

  it("by each method of what the client returns", async () => {
    const { client } = await start();
    const listener = [[() => {}]];
    const lock = { confirm: [], release: [], onRenewed: listener };
    const faults = [
      ...(await walk(await client.lock("a"), lock)),
      ...(await walk(await client.elect("b"), { ...lock, proclaim: [["v"]], resign: [] })),
      ...(await walk(await client.register("c", "v"), { update: [["w"]], close: [] })),
      ...(await walk(await client.keepLease(), { confirm: [], end: [], listen: listener, lose: [["why"]] })),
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
    const lock = await client.lock("a");
    const { guard } = lock;
    await client.transaction({ guard, then: [{ put: "k", value: "held" }] });
    await expect(client.transaction({ guard }, { guard })).rejects.toThrow("either in the request or in the options");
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
    ["ttlMs", "lease"],
    ["signal", "timeoutMs"],
    ["gaurd", "guard"],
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
  await expect(client.lock("a", { lease: await client.keepLease(), ttlMs: 1_000 })).rejects.toThrow("shared lease");
});

it("takes `undefined` for an option that only tunes a call", async () => {
  const { client } = await start();
  const unset = { timeoutMs: undefined, limit: undefined, after: undefined };
  expect(await client.range("a", unset as never)).toMatchObject({ count: 0 });
});

it("lets `map` and event emitters call a method that has no options", async () => {
  const { client } = await start();
  expect(await Promise.all(["a", "b"].map(client.leader.bind(client)))).toEqual([null, null]);
  const lock = await client.lock("a");
  await Reflect.apply(lock.release, lock, ["SIGTERM", 15]);
  expect(lock.held).toBe(false);
});
