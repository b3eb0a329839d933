import { expect } from "vitest";
import { untilAborted } from "../../../src/base/time/abort-signals.ts";
import type { HeldLock, SynodClient, SynodError } from "../../../src/index.ts";
import type { Testbed } from "./testbed.ts";
import type { Start } from "./methods.ts";

export interface ClientState {
  /** Takes the state in the old cluster. The returned function tries it in the new one, and says what happened. */
  readonly hold: (testbed: Testbed, frozen: Promise<void>) => Promise<() => Promise<unknown>>;
  readonly expected: string | Readonly<Record<Start, string>>;
}

/** No lease of this length expires during the test. */
const LONG = { ttlMs: 600_000 };

function outcomeOf(call: Promise<unknown>): Promise<string> {
  return call.then(
    () => "ok",
    (error: SynodError) => error.code.replace("SYNOD_ERR_", ""),
  );
}

function answerOf(request: Promise<Response>): Promise<string> {
  return outcomeOf(request.then(async (response) => (response.ok ? null : Promise.reject(await response.json()))));
}

function untilMoved(client: SynodClient): Promise<unknown> {
  return new Promise((resolve) => client.on("clusterChanged", resolve));
}

async function firstMatch({ body }: Response, pattern: RegExp): Promise<string> {
  let text = "";
  for await (const bytes of body ?? []) if (pattern.test((text += Buffer.from(bytes).toString()))) break;
  return pattern.exec(text)?.[0] ?? text;
}

/** Resolves with a function that waits until the key is there under another lease. */
async function registered(testbed: Testbed, key: string): Promise<() => Promise<string>> {
  const leaseOf = async (): Promise<string | null> => (await testbed.http(`kv/${key}`)).headers.get("synod-lease");
  await expect.poll(leaseOf).not.toBeNull();
  const old = await leaseOf();
  return () =>
    expect
      .poll(leaseOf)
      .not.toBeOneOf([old, null])
      .then(() => "written again");
}

const LIBRARY: Record<string, ClientState> = {
  // It comes first, so that the test sees when it ends.
  "kept lease: its signal, its end": {
    expected: { empty: "LOCK_LOST,unknown", inherited: "LOCK_LOST,in time", continued: "LOCK_LOST,in time" },
    async hold(testbed) {
      const { id, ttlMs, signal } = await testbed.client().keepLease({ ttlMs: 15_000 });
      const loss = outcomeOf(untilAborted(signal).then(() => signal.throwIfAborted()));
      const ask = (): Promise<string> => answerOf(testbed.http(`leases/${id}`));
      return async () => {
        if ((await ask()) !== "ok") return [await loss, "unknown"];
        await expect.poll(ask, { interval: 200 }).toBe("NO_SUCH_LEASE");
        return [await loss, performance.now() - testbed.startedMs > ttlMs ? "in time" : "early"];
      };
    },
  },
  session: {
    expected: "ok,PRECONDITION",
    async hold(testbed) {
      const old = testbed.client();
      const moved = untilMoved(old);
      await old.put("first", "");
      return async () => {
        const create = (client: SynodClient): Promise<string> => outcomeOf(client.put("job", "", { prevRevision: 0 }));
        const fresh = testbed.client();
        await fresh.put("first", "");
        await moved;
        return [await create(fresh), await create(old)];
      };
    },
  },
  "open write": {
    expected: "OUTCOME_UNKNOWN,NOT_FOUND",
    async hold(testbed, frozen) {
      const client = testbed.client();
      await client.status();
      const outcome = outcomeOf(frozen.then(() => client.put("open", "", { idempotencyKey: "open" })));
      return async () => [await outcome, await answerOf(testbed.http("kv/open"))];
    },
  },
  update: {
    expected: "OTHER_CLUSTER",
    async hold(testbed) {
      const client = testbed.client();
      const moved = untilMoved(client);
      const read = Promise.withResolvers<unknown>();
      const outcome = outcomeOf(
        client.update("updated", (value) => {
          read.resolve(value);
          return moved.then(() => "stale");
        }),
      );
      await read.promise;
      return () => outcome;
    },
  },
  "page of a list": {
    expected: "OTHER_CLUSTER",
    async hold(testbed) {
      const client = testbed.client();
      const moved = untilMoved(client);
      for (const key of ["list/a", "list/b"]) await client.put(key, "x".repeat(1_100_000));
      const list = client.list("list/");
      await list.next();
      return () => outcomeOf(moved.then(() => list.next()));
    },
  },
  watch: {
    expected: "OTHER_CLUSTER",
    async hold(testbed) {
      const watch = testbed.client().watch("watched/");
      await watch.begun;
      return () => outcomeOf(watch[Symbol.asyncIterator]().next());
    },
  },
  mirror: {
    expected: { empty: "m/new", inherited: "m/new,m/old", continued: "m/new,m/old" },
    async hold(testbed) {
      await testbed.http("kv/m/old", "PUT");
      const mirror = await testbed.client().mirror("m/");
      return async () => {
        await testbed.http("kv/m/new", "PUT");
        await expect.poll(() => mirror.has("m/new")).toBe(true);
        return [...mirror.keys()].sort();
      };
    },
  },
  "lock: another taker, the fenced client, the call, another taker": {
    expected: {
      empty: "ok,LOCK_LOST,LOCK_LOST,ok",
      inherited: "LOCK_HELD,LOCK_LOST,LOCK_LOST,ok",
      continued: "LOCK_HELD,ok,LOCK_LOST,ok",
    },
    async hold(testbed) {
      const [held, work] = [Promise.withResolvers<HeldLock>(), Promise.withResolvers<void>()];
      const run = (lock: HeldLock): Promise<void> => {
        held.resolve(lock);
        return work.promise;
      };
      const outcome = outcomeOf(testbed.client().withLock("lock", run, LONG));
      const { signal, client } = await held.promise;
      return async () => {
        const take = (waitMs: number): Promise<string> =>
          outcomeOf(testbed.client().withLock("lock", () => {}, { waitMs }));
        await untilAborted(signal);
        const during = [await take(0), await outcomeOf(client.put("fenced", ""))];
        work.resolve();
        return [...during, await outcome, await take(30_000)];
      };
    },
  },
  election: {
    expected: "leads again",
    async hold(testbed) {
      let terms = 0;
      const lead = ({ signal }: HeldLock): Promise<void> => {
        terms += 1;
        return untilAborted(signal);
      };
      void testbed.client().whileLeading("election", lead, LONG);
      await expect.poll(() => terms).toBe(1);
      return () =>
        expect
          .poll(() => terms)
          .toBe(2)
          .then(() => "leads again");
    },
  },
  registration: {
    expected: "written again",
    hold: (testbed) =>
      testbed
        .client()
        .register("service", "", LONG)
        .then(() => registered(testbed, "service")),
  },
};

const HTTP: Record<string, ClientState> = {
  "lease id: its key, its guard, a renewal, a revocation": {
    expected: {
      empty: "NOT_FOUND,LOCK_LOST,NO_SUCH_LEASE,NO_SUCH_LEASE",
      inherited: "ok,LOCK_LOST,LEASE_INHERITED,ok",
      continued: "ok,ok,ok,ok",
    },
    async hold(testbed) {
      const lease = await testbed.run("synod lease grant --ttl 600");
      const { revision } = await testbed.client().put(`l/${lease}`, "", { lease });
      return async () => [
        await answerOf(testbed.http(`kv/l/${lease}`)),
        await answerOf(testbed.http(`kv/guarded?lockKey=l/${lease}&fencingToken=${revision}`, "PUT")),
        await answerOf(testbed.http(`leases/${lease}/renew`, "POST")),
        await answerOf(testbed.http(`leases/${lease}`, "DELETE")),
      ];
    },
  },
  "idempotency key": {
    expected: { empty: "version 1", inherited: "version 1", continued: "version 2" },
    async hold(testbed) {
      const put = (): Promise<Response> => testbed.http("kv/once", "PUT", { "idempotency-key": "once" });
      await put();
      return () => put().then(async () => `version ${(await testbed.http("kv/once")).headers.get("synod-version")}`);
    },
  },
  "revision with its cluster": {
    expected: "OTHER_CLUSTER",
    async hold(testbed) {
      const written = await testbed.http("kv/swapped", "PUT");
      const { revision } = (await written.json()) as { revision: number };
      const headers = { "synod-cluster": written.headers.get("synod-cluster") ?? "" };
      return () => answerOf(testbed.http(`kv/swapped?prevRevision=${revision}`, "PUT", headers));
    },
  },
  cursor: {
    expected: "OTHER_CLUSTER",
    async hold(testbed) {
      for (const key of ["p/a", "p/b"]) await testbed.http(`kv/${key}`, "PUT");
      const { cursor } = (await (await testbed.http("kv?prefix=p/&limit=1")).json()) as { cursor: string };
      return () => answerOf(testbed.http(`kv?prefix=p/&cursor=${cursor}`));
    },
  },
  "event id": {
    expected: "OTHER_CLUSTER",
    async hold(testbed) {
      const id = await firstMatch(
        await testbed.http("watch", "GET", { accept: "text/event-stream" }),
        /(?<=id: ).*(?=\n)/,
      );
      return () => answerOf(testbed.http("watch", "GET", { "last-event-id": id }));
    },
  },
};

const CLI: Record<string, ClientState> = {
  "synod watch": {
    expected: "1",
    async hold(testbed) {
      await testbed.http("kv/shown", "PUT");
      const watch = testbed.start("synod watch shown --from 1");
      await watch.says(/put +shown/);
      return () => watch.says(/SYNOD_ERR_OTHER_CLUSTER/).then(() => watch.ended);
    },
  },
  "synod lock": {
    expected: "115",
    async hold(testbed) {
      const lock = testbed.start("synod lock command --ttl 600 -- cat");
      lock.child.stdin?.write("running\n");
      await lock.says(/running/);
      return () => lock.says(/SYNOD_ERR_OTHER_CLUSTER/).then(() => lock.ended);
    },
  },
  "synod elect": {
    expected: "leads again",
    async hold(testbed) {
      const elect = testbed.start("synod elect worker --ttl 600 -- cat");
      await elect.says(/process leads/);
      return () => elect.says(/no longer leads.*process leads/s).then(() => "leads again");
    },
  },
  "synod register": {
    expected: "written again",
    hold(testbed) {
      testbed.start("synod register pod here --ttl 600");
      return registered(testbed, "pod");
    },
  },
};

export const OWN_CLIENT_STATE = { ...LIBRARY, ...HTTP, ...CLI };

/** etcd itself must give the same results. */
export const ETCD_CLIENT_STATE: Record<string, ClientState> = {
  "etcd's lock: its holders, a renewal": {
    expected: { empty: "0,0", inherited: "1,600", continued: "1,600" },
    async hold(testbed) {
      const { ID } = await testbed.etcd("lease/grant", { TTL: 600 });
      const { key } = await testbed.etcd("lock/lock", { name: btoa("mutex"), lease: ID });
      return async () => {
        // If ids repeated, this lease would get the old one's.
        await testbed.etcd("lease/grant", { TTL: 500 });
        const { count = 0 } = await testbed.etcd("kv/range", { key });
        return [count, (await testbed.etcd("lease/keepalive", { ID })).result?.["TTL"] ?? 0];
      };
    },
  },
  "etcd's revision of an unchanged key": {
    expected: { empty: "false", inherited: "true", continued: "true" },
    async hold(testbed) {
      const key = btoa("compared");
      const compare = [{ key, target: "MOD", mod_revision: (await testbed.etcd("kv/put", { key })).header?.revision }];
      return async () => (await testbed.etcd("kv/txn", { compare }))["succeeded"] === true;
    },
  },
  "etcd's watch position": {
    expected: { empty: "events", inherited: "compact_revision", continued: "events" },
    async hold(testbed) {
      const key = btoa("position");
      const put = async (): Promise<number> => Number((await testbed.etcd("kv/put", { key })).header?.revision);
      const start_revision = (await put()) + 1;
      return async () => {
        while ((await put()) < start_revision);
        const stream = await testbed.etcdStream("watch", { create_request: { key, start_revision } });
        return firstMatch(stream, /events|compact_revision/);
      };
    },
  },
};
