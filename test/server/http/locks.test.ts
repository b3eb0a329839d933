import { randomUUID } from "node:crypto";
import { expect, it, vi } from "vitest";
import { untilAborted } from "../../../src/base/time/abort-signals.ts";
import { SynodError } from "../../../src/base/errors/synod-error.ts";
import { limitError } from "../../../src/base/limit-errors.ts";
import { StreamPool } from "../../../src/server/http/stream-pool.ts";
import { COMMANDS } from "../../../src/store/command-table.ts";
import { start, type Started } from "../../client/start.ts";
import { connectionsTo, eventually, rawSocket } from "./fixture.ts";

interface Answer {
  readonly status: number;
  readonly code?: string;
  readonly key: string;
  readonly token: number;
  readonly lease: string;
}

async function post({ url }: Started, action: string, body: object, signal: AbortSignal | null = null) {
  const response = await fetch(`${url}/v1/locks/${action}`, { method: "POST", body: JSON.stringify(body), signal });
  return { status: response.status, ...((await response.json()) as object) } as Answer;
}

const held = ({ key, token }: Answer) => ({ key, token });
const contenders = async ({ client }: Started) => (await client.range("", { ownKeys: true, only: "count" })).count;
const queued = (site: Started, count: number) => eventually(async () => (await contenders(site)) === count, "a join");
const waiter = (more = {}) => ({ name: "job", id: randomUUID(), ttlMs: 60_000, ...more });

it("takes a free lock, tells who holds it, fences writes, renews and releases", async () => {
  const site = await start();
  const holder = () => fetch(`${site.url}/v1/locks/holder?name=a/job`).then((response) => response.json());
  const lock = await post(site, "acquire", { name: "a/job", value: "web-1" });
  expect(lock).toEqual({ status: 200, key: `a/job/${lock.lease}~synod`, lease: lock.lease, token: 2, ttlMs: 10_000 });
  expect(await holder()).toEqual({ ...held(lock), lease: lock.lease, value: btoa("web-1") });
  expect(await site.client.leader("a/job")).toEqual({ ...held(lock), value: "web-1" });
  await site.client.fenced(held(lock)).put("data", "1");
  expect(await post(site, "renew", held(lock))).toEqual({ status: 200, ttlMs: 10_000 });
  expect(await post(site, "release", held(lock))).toEqual({ status: 200, released: true });
  expect(await post(site, "release", held(lock))).toEqual({ status: 200, released: false });
  expect(await holder()).toMatchObject({ code: "SYNOD_ERR_NOT_FOUND" });
  expect((await site.client.leases()).leases).toEqual([]);
});

it("excludes the client and is excluded by it, in the order of arrival", async () => {
  const site = await start();
  const first = await post(site, "acquire", waiter());
  const stop = new AbortController();
  const tokens: number[] = [];
  const work = ({ token }: { token: number }) => (tokens.push(token), untilAborted(stop.signal));
  const second = site.client.withLock("job", work);
  await queued(site, 2);
  const third = post(site, "acquire", waiter()).then(({ token }) => tokens.push(token));
  await queued(site, 3);
  expect(tokens).toEqual([]);
  await post(site, "release", held(first));
  await expect.poll(() => tokens).toEqual([first.token + 1]);
  stop.abort();
  await Promise.all([second, third]);
  expect(tokens).toEqual([first.token + 1, first.token + 2]);
});

it("answers after a third of the TTL, renews once for each request, and keeps the place after a lost answer", async () => {
  const site = await start();
  const first = await post(site, "acquire", waiter());
  const write = vi.spyOn(site.service, "write");
  const [second, third] = [waiter({ ttlMs: 1_500 }), waiter()];
  const startMs = performance.now();
  expect(await post(site, "acquire", second)).toMatchObject({ status: 409, code: "SYNOD_ERR_WAITING" });
  expect(performance.now() - startMs).toBeGreaterThan(490);
  const lost = new AbortController();
  const abandoned = post(site, "acquire", third, lost.signal).catch(() => {});
  await queued(site, 3);
  lost.abort();
  await abandoned;
  expect(await post(site, "acquire", second)).toMatchObject({ code: "SYNOD_ERR_WAITING" });
  const codes = write.mock.calls.map(([command]) => command[0]);
  expect(codes).toEqual([COMMANDS.transaction.code, COMMANDS.transaction.code, COMMANDS.renewLease.code]);

  await post(site, "release", held(first));
  const granted = await post(site, "acquire", second);
  expect(granted).toMatchObject({ status: 200, token: first.token + 1, ttlMs: 1_500 });
  expect(await post(site, "acquire", second)).toEqual(granted);
  await post(site, "release", held(granted));
  expect(await post(site, "acquire", third)).toMatchObject({ status: 200, token: first.token + 2 });
});

it("leaves no place behind if the caller does not wait, or waits no longer", async () => {
  const site = await start();
  await post(site, "acquire", waiter());
  const revision = site.service.state.revision;
  for (const body of [{ name: "job" }, waiter({ wait: false })])
    expect(await post(site, "acquire", body)).toMatchObject({ status: 409, code: "SYNOD_ERR_LOCK_HELD" });
  expect(site.service.state.revision).toBe(revision);
  const tired = waiter({ ttlMs: 1_000 });
  await post(site, "acquire", tired);
  expect(await post(site, "acquire", { ...tired, wait: false })).toMatchObject({ code: "SYNOD_ERR_LOCK_HELD" });
  expect([await contenders(site), (await site.client.leases()).leases.length]).toEqual([1, 2]);
  expect(await post(site, "acquire", { ...tired, name: "job" })).toMatchObject({ code: "SYNOD_ERR_LOCK_LOST" });
});

it.each<[string, (site: Started, lock: Answer) => Promise<unknown>]>([
  ["its key is deleted", ({ client }, { key }) => client.delete(key)],
  ["its key is overwritten", ({ client }, { key }) => client.put(key, "", { ownKeys: true })],
  ["its lease is revoked", ({ client }, { lease }) => client.revokeLease(lease)],
])("renews no lock, and ends the wait for one, if %s", async (name, harm) => {
  const site = await start();
  const request = waiter();
  const lock = await post(site, "acquire", request);
  const waiting = post(site, "acquire", waiter());
  await queued(site, 2);
  const { items } = await site.client.range("job/", { ownKeys: true });
  const other = items.find(({ key }) => key !== lock.key);
  await harm(site, { ...lock, key: other?.key ?? "", lease: other?.lease ?? "" });
  expect(await waiting).toMatchObject({ status: 412, code: "SYNOD_ERR_LOCK_LOST" });
  await harm(site, lock);
  expect(await post(site, "renew", held(lock))).toMatchObject({ status: 412, code: "SYNOD_ERR_LOCK_LOST" });
  // Only the end of the lease frees the id for a new place.
  const again = name.includes("lease") ? { token: expect.toSatisfy((token) => token > lock.token) } : { status: 412 };
  expect(await post(site, "acquire", request)).toMatchObject(again);
});

it("neither renews nor releases a later lock with the same id", async () => {
  const site = await start();
  const request = waiter();
  const first = await post(site, "acquire", request);
  await post(site, "release", held(first));
  const second = await post(site, "acquire", request);
  expect(second.key).toBe(first.key);
  expect(await post(site, "renew", held(first))).toMatchObject({ code: "SYNOD_ERR_LOCK_LOST" });
  expect(await post(site, "release", held(first))).toEqual({ status: 200, released: false });
  expect(await post(site, "renew", held(second))).toMatchObject({ status: 200 });
});

it("refuses the same id with another value, and renews nothing for it", async () => {
  const site = await start();
  const request = waiter({ value: "one" });
  await post(site, "acquire", request);
  const write = vi.spyOn(site.service, "write");
  expect(await post(site, "acquire", { ...request, value: "two" })).toMatchObject({ code: "SYNOD_ERR_BAD_REQUEST" });
  expect(write).not.toHaveBeenCalled();
});

it("refuses an Idempotency-Key in place of an id", async () => {
  const { url } = await start();
  const acquire = (body: object) =>
    fetch(`${url}/v1/locks/acquire`, {
      method: "POST",
      headers: { "idempotency-key": "1" },
      body: JSON.stringify(body),
    });
  expect([(await acquire({ name: "job" })).status, (await acquire(waiter())).status]).toEqual([400, 200]);
});

it("needs no watch unless it must wait", async () => {
  const site = await start();
  const leaving = waiter({ name: "job/a", ttlMs: 1_500 });
  await post(site, "acquire", { name: "job/a" });
  await post(site, "acquire", leaving);
  vi.spyOn(site.service, "watch").mockImplementation(() => {
    throw new SynodError("SYNOD_ERR_QUOTA");
  });
  expect(await post(site, "acquire", { ...leaving, wait: false })).toMatchObject({ code: "SYNOD_ERR_LOCK_HELD" });
  // The key of the lock job/a lies among those of the lock job.
  await post(site, "release", held(await post(site, "acquire", { name: "job" })));
  const request = waiter();
  for (let time = 0; time < 2; time++) expect(await post(site, "acquire", request)).toMatchObject({ status: 200 });
  expect(await post(site, "acquire", waiter())).toMatchObject({ code: "SYNOD_ERR_BUSY" });
  expect(await contenders(site)).toBe(3);
});

/** Holds back the member's write with this number, as a slow link would. Returns a promise of the way to send it. */
function delayWrite({ service }: Started, number: number): Promise<() => void> {
  const write = service.write.bind(service);
  return new Promise((resolve) => {
    vi.spyOn(service, "write").mockImplementation((...args) =>
      --number === 0 ? resolve(() => write(...args)) : write(...args),
    );
  });
}

it("grants no repeat a place that a slow member is about to give up", async () => {
  const site = await start();
  const [first, request] = [await post(site, "acquire", waiter()), waiter({ ttlMs: 3_000 })];
  await post(site, "acquire", request);
  const delayed = delayWrite(site, 2);
  const slow = post(site, "acquire", { ...request, wait: false });
  const send = await delayed;
  await post(site, "release", held(first));
  expect(await post(site, "acquire", { ...request, wait: false })).toMatchObject({ code: "SYNOD_ERR_LOCK_HELD" });
  send();
  expect([(await slow).code, await contenders(site)]).toEqual(["SYNOD_ERR_LOCK_HELD", 0]);
});

it("neither grants nor deletes a holder's key for a caller that does not wait, once its join is compacted", async () => {
  const site = await start();
  const [first, request] = [await post(site, "acquire", waiter()), waiter({ ttlMs: 3_000 })];
  await post(site, "acquire", request);
  await post(site, "release", held(first));
  await site.client.compact(site.service.state.revision);
  expect(await post(site, "acquire", { ...request, wait: false })).toMatchObject({ code: "SYNOD_ERR_LOCK_LOST" });
  expect(await contenders(site)).toBe(1);
});

it("ends no later lock with a release that was slow to reach the log", async () => {
  const [site, request] = [await start(), waiter()];
  const first = await post(site, "acquire", request);
  const delayed = delayWrite(site, 1);
  const slow = post(site, "release", held(first));
  const send = await delayed;
  await post(site, "release", held(first));
  const second = await post(site, "acquire", request);
  send();
  expect(await slow).toMatchObject({ released: false });
  expect(await post(site, "renew", held(second))).toMatchObject({ status: 200 });
});

it("takes no lock for a caller that has gone before the member reads its request", async () => {
  const site = await start();
  const [socket, body] = [await rawSocket(site.port), JSON.stringify(waiter())];
  const { localPort: port } = socket;
  const read = site.service.read.bind(site.service);
  const delayed = Promise.withResolvers<() => void>();
  vi.spyOn(site.service, "read").mockImplementationOnce((...args) => delayed.resolve(() => read(...args)));
  socket.end(`POST /v1/locks/acquire HTTP/1.1\r\nhost: 127.0.0.1\r\ncontent-length: ${body.length}\r\n\r\n${body}`);
  const answer = await delayed.promise;
  await eventually(() => !connectionsTo(site.port).some(({ remotePort }) => remotePort === port), "the end");
  answer();
  expect(await post(site, "acquire", { name: "job" })).toMatchObject({ status: 200 });
});

it("reads little of a large directory under a lock's name", async () => {
  const site = await start();
  const { lease } = await post(site, "acquire", waiter({ name: "job/a" }));
  await Promise.all(Array.from({ length: 3_000 }, (_, key) => site.client.put(`job/a/${key}`, "", { lease })));
  const lock = await post(site, "acquire", { name: "job" });
  const read = vi.spyOn(site.service, "read");
  expect(await (await fetch(`${site.url}/v1/locks/holder?name=job`)).json()).toMatchObject(held(lock));
  expect(read.mock.calls.map(([query]) => "limit" in query && query.limit)).toEqual([1, 1_000, 1_000, 1]);
});

it("shares a semaphore with the client, and refuses another limit", async () => {
  const site = await start();
  const places = [await post(site, "acquire", waiter({ limit: 2 })), await post(site, "acquire", waiter({ limit: 2 }))];
  const inClient = site.client.withSemaphore("job", ({ token }) => token, { limit: 2 });
  await queued(site, 3);
  for (const limit of [1, 3])
    expect(await post(site, "acquire", waiter({ limit }))).toMatchObject({ code: "SYNOD_ERR_OTHER_LIMIT" });
  await post(site, "release", held(places[1] as Answer));
  expect(await inClient).toBe((places[1] as Answer).token + 1);
  await post(site, "acquire", { name: "plain" });
  expect(await post(site, "acquire", { name: "plain", limit: 2 })).toMatchObject({ code: "SYNOD_ERR_OTHER_LIMIT" });
});

it("grants a turn and renews while there is no room to wait, and ends its waits when the member stops", async () => {
  const site = await start();
  const lock = await post(site, "acquire", waiter());
  const late = waiter({ ttlMs: 1_000 });
  await post(site, "acquire", late);
  const waiting = post(site, "acquire", waiter());
  await queued(site, 3);
  using full = vi.spyOn(StreamPool.prototype, "open");
  full.mockImplementation(() => {
    throw limitError("httpWatches");
  });
  expect(await post(site, "acquire", late)).toMatchObject({
    code: "SYNOD_ERR_BUSY",
    message: expect.stringContaining("You keep your place"),
  });
  expect(await post(site, "renew", held(lock))).toMatchObject({ status: 200 });
  await post(site, "release", held(lock));
  expect(await post(site, "acquire", late)).toMatchObject({ status: 200 });
  await site.api.close();
  expect(await waiting).toMatchObject({ status: 503, code: "SYNOD_ERR_STOPPING" });
});

it.each([
  ["acquire", { name: "" }],
  ["acquire", { name: "job/~synod-limit/3" }],
  ["acquire", { name: "job", id: "1" }],
  ["acquire", { name: "job", id: "ip-10-0-1-17.ec2.internal" }],
  ["acquire", { name: "job", wait: true }],
  ["acquire", { name: "job", ttl: 10 }],
  ["acquire", { name: "job", limit: 0 }],
  ["renew", { key: "job", token: 2 }],
  ["release", { key: "job/1~synod" }],
])("refuses to %s %j", async (action, body) => {
  const site = await start();
  expect(await post(site, action, body)).toMatchObject({ status: 400, code: "SYNOD_ERR_BAD_REQUEST" });
  expect(site.service.state.revision).toBe(1);
});
