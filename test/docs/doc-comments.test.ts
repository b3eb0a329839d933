import { describe, expect, it } from "vitest";
import { ERRORS } from "../../src/base/errors/table.ts";
import type { CallOptions, Client, SynodClient, SynodError } from "../../src/index.ts";
import { start } from "../client/start.ts";
import { PUBLIC_CALLS } from "./public-calls.ts";

describe("the doc comments of public calls", () => {
  const namesOf = (test: (call: (typeof PUBLIC_CALLS)[number]) => boolean): string[] =>
    PUBLIC_CALLS.filter(test).map(({ name }) => name);

  it("describe each call, and name only error codes that exist", () => {
    expect(namesOf(({ description }) => description === "")).toEqual([]);
    expect(namesOf(({ codes }) => codes.some((code) => !(code in ERRORS)))).toEqual([]);
  });

  it("have @throws for each asynchronous call, or say that it never rejects", () => {
    expect(namesOf(({ isAsync }) => isAsync)).toEqual(
      expect.arrayContaining(["Client.put", "Lease.close", "simulate"]),
    );
    expect(
      namesOf((call) => call.isAsync && call.throws.length === 0 && !/never rejects/i.test(call.description)),
    ).toEqual([]);
  });

  // snippets/types.long.test.ts compiles the examples.
  it("have an @example for each function and each main method", () => {
    const main =
      /^\w+$|^new SynodClient|^Replica.execute|^Client\.(get|put|update|delete|list|transaction|watch|mirror|with\w+|whileLeading)$/;
    expect(namesOf(({ name, example }) => main.test(name) && example === undefined)).toEqual([]);
  });
});

type Calls<C = Client> = Record<string, (client: C, options: CallOptions) => Promise<unknown>>;

const KEY_READS: Calls = {
  get: (client, options) => client.get("a", options),
  list: (client, options) => client.list("a", options).next(),
  range: (client, options) => client.range("a", options),
  mirror: (client, options) => client.mirror("a", options),
  update: (client, options) => client.update("a", () => "1", options),
};
const READS: Calls<SynodClient> = {
  ...KEY_READS,
  leader: (client, options) => client.leader("l", options),
  lease: (client, options) => client.lease("7", options),
  leases: (client, options) => client.leases(options),
  status: (client, options) => client.status(options),
};
const KEY_WRITES: Calls = {
  put: (client, options) => client.put("a", "1", options),
  delete: (client, options) => client.delete("a", options),
  transaction: (client, options) => client.transaction({ then: [{ delete: "a" }] }, options),
};
const WRITES: Calls<SynodClient> = {
  ...KEY_WRITES,
  keepLease: (client, options) => client.keepLease(options),
  grantLease: (client, options) => client.grantLease({ ttlMs: 1_000 }, options),
  renewLease: (client, options) => client.renewLease("7", options),
  revokeLease: (client, options) => client.revokeLease("7", options),
  compact: (client, options) => client.compact(1, options),
};
const locks = (waitMs: number): Calls => ({
  withLock: (client) => client.withLock("l", () => {}, { waitMs }),
  withLocks: (client) => client.withLocks(["l"], () => {}, { waitMs }),
  withSemaphore: (client) => client.withSemaphore("l", () => {}, { waitMs, limit: 1 }),
});

/** Expects that each call fails with this code, and that its doc comment has a `@throws` for it. */
async function expectDocumented<C>(code: string, client: C, calls: Calls<C>, options = (): CallOptions => ({})) {
  for (const [method, call] of Object.entries(calls)) {
    const thrown = await call(client, options()).catch((error: SynodError) => error.code);
    expect(thrown, method).toBe(`SYNOD_ERR_${code}`);
    expect(PUBLIC_CALLS.find(({ name }) => name.endsWith(`Client.${method}`))?.throws, method).toContain(thrown);
  }
}

describe("the client throws what its doc comments say", () => {
  it("without a cluster", async () => {
    const client = (await start()).connect({ endpoints: ["127.0.0.1:1"], timeoutMs: 1 });
    await expectDocumented("TIMEOUT", client, READS);
    await expectDocumented("UNREACHABLE", client, WRITES);
  });

  it("for a write that is aborted after it was sent", async () => {
    const { client } = await start();
    await client.put("a", "opens the session");
    await expectDocumented("OUTCOME_UNKNOWN", client, WRITES, () => {
      const stop = new AbortController();
      queueMicrotask(() => stop.abort());
      return { signal: stop.signal };
    });
  });

  it("for a value of another format", async () => {
    const { client } = await start();
    await client.put("a", "not JSON");
    const json = client.json<string>();
    await expectDocumented("BAD_VALUE", json, {
      ...KEY_READS,
      watch: () => json.watch("a", { from: 1 }).revisions().next(),
    });
    await expectDocumented("RESULT_LOST", json, { transaction: () => json.transaction({ then: [{ get: "a" }] }) });
  });

  it("for a lock that is held, a semaphore, released or out of reach", async () => {
    const { client, connect } = await start();
    await client.withLock("l", () => expectDocumented("LOCK_HELD", client, locks(0)));
    const elections: Calls = {
      whileLeading: () => client.whileLeading("l", () => {}),
      oncePerTick: () => client.oncePerTick("l", () => {}, { everyMs: 60_000 }),
    };
    await client.withSemaphore("l", () => expectDocumented("OTHER_LIMIT", client, { ...locks(0), ...elections }), {
      limit: 2,
    });
    const register: Calls = { register: (each) => each.register("a", "1") };
    const fenced = client.fenced(await client.withLock("l", ({ guard }) => guard));
    await expectDocumented("LOCK_LOST", fenced, {
      ...KEY_WRITES,
      ...register,
      update: () => fenced.update("a", () => "1"),
    });
    await expectDocumented("TIMEOUT", connect({ endpoints: ["127.0.0.1:1"] }), locks(1));
    await client.close();
    await expectDocumented("CLOSED", client, { ...locks(0), ...register, keepLease: () => client.keepLease() });
  });

  it("for a revision or a lease that is gone", async () => {
    const { client } = await start();
    await client.put("a", "1");
    await client.compact((await client.put("a", "2")).revision);
    await expectDocumented("COMPACTED", client, {
      get: () => client.get("a", { revision: 1 }),
      list: () => client.list("a", { revision: 1 }).next(),
      range: () => client.range("a", { revision: 1 }),
      watch: () => client.watch("a", { from: 1 }).revisions().next(),
      compact: () => client.compact(1),
    });
    await expectDocumented("PRECONDITION", client, {
      put: () => client.put("a", "1", { prevRevision: 1 }),
      delete: () => client.delete("a", { prevRevision: 1 }),
    });
    await expectDocumented("NO_SUCH_LEASE", client, {
      put: () => client.put("a", "1", { lease: "7" }),
      transaction: () => client.transaction({ then: [{ put: "a", value: "1", lease: "7" }] }),
      renewLease: () => client.renewLease("7"),
      revokeLease: () => client.revokeLease("7"),
    });
  });
});
