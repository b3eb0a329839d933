import { SpanKind, SpanStatusCode } from "@opentelemetry/api";
import { expect, it } from "vitest";
import { z } from "zod";
import { Client } from "../../src/client/scoped-client.ts";
import { SynodClient } from "../../src/index.ts";
import { recordSpans } from "../support/spans.ts";
import { start } from "./start.ts";

async function startTraced() {
  const recorded = recordSpans();
  const { connect, client: untraced } = await start();
  return { ...recorded, untraced, synod: connect({ tracer: recorded.tracer }) };
}

const SECRET = "a secret value";

const CALLS: Record<string, (synod: SynodClient) => Promise<unknown>> = {
  put: (synod) => synod.put("a", SECRET, { ttlMs: 60_000 }),
  get: (synod) => synod.get("a"),
  update: (synod) => synod.update("a", () => SECRET),
  list: (synod) => synod.list("a").next(),
  range: (synod) => synod.range("a"),
  transaction: (synod) => synod.transaction({ then: [{ put: "a", value: SECRET }] }),
  mirror: (synod) => synod.mirror("a"),
  delete: (synod) => synod.delete({ prefix: "a" }),
  register: (synod) => synod.register("b", SECRET),
  leader: (synod) => synod.leader("l"),
  keepLease: (synod) => synod.keepLease(),
  grantLease: (synod) => synod.grantLease({ ttlMs: 60_000, id: "7" }),
  renewLease: (synod) => synod.renewLease("7"),
  lease: (synod) => synod.lease("7"),
  leases: (synod) => synod.leases(),
  revokeLease: (synod) => synod.revokeLease("7"),
  compact: (synod) => synod.compact(2),
  status: (synod) => synod.status(),
  close: (synod) => synod.close(),
};

type Work = (held: { client: Client }) => Promise<unknown>;

/** Each way to hold a lock, and how many locks surround its function. A partition is inside its worker's own lock. */
const HOLDS: Record<string, [locks: number, (synod: Client, work: Work, signal: AbortSignal) => Promise<unknown>]> = {
  withLock: [1, (synod, work) => synod.withLock("l", work, { value: SECRET })],
  withLocks: [2, (synod, work) => synod.withLocks(["l", "m"], work)],
  withSemaphore: [1, (synod, work) => synod.withSemaphore("l", work, { limit: 2 })],
  whileLeading: [1, (synod, work) => synod.whileLeading("l", work)],
  oncePerTick: [1, (synod, work) => synod.oncePerTick("l", work, { everyMs: 60_000 })],
  sharePartitions: [2, (synod, work, signal) => synod.sharePartitions("l", ["p"], work, { signal })],
};

it("the tables have every method that is neither local nor a watch", () => {
  const local = ["constructor", "json", "bytes", "text", "namespace", "fenced", "isLeading", "on", "keptLeases"];
  const methods = [Client, SynodClient].flatMap(({ prototype }) => Object.getOwnPropertyNames(prototype));
  expect(new Set([...Object.keys({ ...CALLS, ...HOLDS }), ...local, "watch", "watchLeader"])).toEqual(new Set(methods));
});

it("each call is one span under its caller's span, without the value", async () => {
  const { synod, under, paths, spans } = await startTraced();
  for (const [name, call] of Object.entries(CALLS)) await under(name, () => call(synod));
  expect(paths()).toEqual(Object.keys(CALLS).flatMap((name) => [`${name} > synod.${name}`, name]));
  expect(JSON.stringify(spans().map(({ attributes }) => attributes))).not.toContain(SECRET);
});

it("the calls of handles are spans", async () => {
  const { synod, spans } = await startTraced();
  await synod.withLock("l", (lock) => lock.proclaim(SECRET).then(lock.confirm));
  const registration = await synod.register("a", "1");
  await registration.update(SECRET).then(registration.close);
  await (await synod.keepLease()).close();
  const names = ["lock.proclaim", "lock.confirm", "registration.update", "registration.close", "lease.close"];
  expect(spans().map(({ name }) => name)).toEqual(expect.arrayContaining(names.map((name) => `synod.${name}`)));
  expect(JSON.stringify(spans().map(({ attributes }) => attributes))).not.toContain(SECRET);
});

it.each(Object.entries(HOLDS))("the function of %s runs under the span of its lock", async (name, [locks, hold]) => {
  const { synod, under, paths, spans } = await startTraced();
  const stop = new AbortController();
  const work: Work = async ({ client }) => {
    await client.put("a", "1");
    await under("own", () => synod.get("a"));
    stop.abort();
  };
  await under("request", () => hold(synod, work, stop.signal));
  const held = `request > synod.${name}${" > synod.lock.held".repeat(locks)}`;
  expect(paths().slice(0, 3)).toEqual([`${held} > synod.put`, `${held} > own > synod.get`, `${held} > own`]);
  const others = spans()
    .slice(2)
    .map(({ kind, status }) => [kind, status.code]);
  expect(others).toEqual(Array.from({ length: locks + 3 }, () => [SpanKind.INTERNAL, SpanStatusCode.UNSET]));
});

it("a waiter stays in its own trace when another caller hands the lock over", async () => {
  const { synod, under, paths } = await startTraced();
  const callers = ["a", "b", "c"];
  await Promise.all(callers.map((name) => under(name, () => synod.withLock("l", ({ client }) => client.get("k")))));
  const reads = paths().filter((path) => path.endsWith("get"));
  expect(reads.sort()).toEqual(callers.map((name) => `${name} > synod.withLock > synod.lock.held > synod.get`));
});

it("a lost lock fails its spans, which name the key and the fencing token", async () => {
  const { synod, untraced, spans } = await startTraced();
  let token = 0;
  const held = synod.namespace("shop").withLock("l", async (lock) => {
    ({ token } = lock);
    await untraced.delete(lock.guard.key);
    await lock.client.put("a", SECRET);
  });
  await expect(held).rejects.toMatchObject({ code: "SYNOD_ERR_LOCK_LOST" });
  const lost = { "error.type": "SYNOD_ERR_LOCK_LOST" };
  expect(spans().map(({ kind, attributes }) => [kind, attributes])).toEqual([
    [SpanKind.CLIENT, { ...lost, "synod.key": "shop/a", "db.system.name": "synod", "db.operation.name": "put" }],
    [SpanKind.INTERNAL, { ...lost, "synod.key": "shop/l", "synod.fencing_token": token }],
    [SpanKind.INTERNAL, { ...lost, "synod.key": "shop/l" }],
  ]);
});

it("a leader that stops on request has no failed span", async () => {
  const { synod, spans } = await startTraced();
  const stop = new AbortController();
  await synod.whileLeading("l", ({ signal }) => (stop.abort(), signal.throwIfAborted()), { signal: stop.signal });
  expect(spans().map(({ status }) => status.code)).toEqual([SpanStatusCode.UNSET, SpanStatusCode.UNSET]);
});

it("an error that quotes a value leaves only its code", async () => {
  const { synod, spans } = await startTraced();
  await expect(synod.json<unknown>(z.strictObject({})).put("a", { [SECRET]: 1 })).rejects.toThrow(SECRET);
  const recorded = spans().map(({ status, events, attributes }) => [status, events, attributes["error.type"]]);
  expect(recorded).toEqual([[{ code: SpanStatusCode.ERROR }, [], "SYNOD_ERR_BAD_VALUE"]]);
});
