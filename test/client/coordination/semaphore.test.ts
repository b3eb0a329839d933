import { expect, it, vi } from "vitest";
import { RawClient } from "../../../src/client/raw-client.ts";
import { untilAborted } from "../../../src/base/time/abort-signals.ts";
import type { HeldLock, SemaphoreOptions } from "../../../src/index.ts";
import { isOneKey } from "../../../src/store/key-range.ts";
import { eventually, startApi } from "../../server/http/fixture.ts";
import { start } from "../start.ts";

const OTHER_LIMIT = { code: "SYNOD_ERR_OTHER_LIMIT" };

/** Callers that have arrived one after the other. Each holds the semaphore until it is told to leave. */
async function startQueue(limit: number, length: number) {
  const started = await start();
  const entered = new Map<number, HeldLock>();
  const leavers: (() => Promise<unknown>)[] = [];
  const revision = async (): Promise<number> => (await started.client.range("none")).revision;
  const arrive = async (client = started.client): Promise<void> => {
    const [index, stop, before] = [leavers.length, new AbortController(), await revision()];
    const work = (held: HeldLock): Promise<void> => {
      entered.set(index, held);
      return untilAborted(held.signal);
    };
    const call = client.withSemaphore("api", work, { limit, ttlMs: 3_600_000, signal: stop.signal }).catch(() => {});
    leavers.push(() => {
      stop.abort();
      return call;
    });
    await eventually(async () => (await revision()) > before && (index >= limit || entered.has(index)), "an arrival");
  };
  while (leavers.length < length) await arrive();
  const enters = (index: number): Promise<void> => eventually(() => entered.has(index), `caller ${index} enters`);
  return { ...started, entered, arrive, enters, leave: (index: number) => leavers[index]?.() };
}

it.each([0, 1, 2])("admits waiters in order, beginning when holder %i leaves", async (holder) => {
  const { entered, enters, leave } = await startQueue(3, 14);
  await leave(4);
  let last = holder;
  for (const next of [3, 5, 6, 7, 8, 9, 10, 11, 12, 13]) {
    expect(Math.max(...entered.keys())).toBeLessThan(next);
    await leave(last);
    await enters((last = next));
  }
});

it("hands a place over without a read of the queue", async () => {
  const { enters, leave, client } = await startQueue(5, 30);
  await client.put("barrier", "");
  using read = vi.spyOn(RawClient.prototype, "read");
  await leave(2);
  await enters(5);
  expect(read.mock.calls.filter(([query]) => query.type !== "range" || !isOneKey(query))).toEqual([]);
});

it("lets a waiter that is cut off block only its own place", async () => {
  const { arrive, connect, service, enters, leave } = await startQueue(2, 2);
  const { api, endpoint, port } = await startApi({}, service);
  await arrive(connect({ endpoints: [endpoint] }));
  await arrive();
  await api.close();
  await Promise.all([leave(0), leave(1), enters(3)]);
  await startApi({}, service, port);
  await enters(2);
});

it("keeps to waitMs, and fences each holder by its own place", async () => {
  const { client, entered, leave } = await startQueue(3, 3);
  const attempt = (waitMs: number): Promise<string> => client.withSemaphore("api", () => "ran", { limit: 3, waitMs });
  await expect(attempt(0)).rejects.toMatchObject({ code: "SYNOD_ERR_LOCK_HELD" });
  await expect(attempt(30)).rejects.toMatchObject({ code: expect.stringMatching(/LOCK_HELD|TIMEOUT/) });
  await leave(1);
  expect(await attempt(0)).toBe("ran");
  await entered.get(0)?.client.put("a", "");
  await expect(entered.get(1)?.client.put("a", "")).rejects.toMatchObject({ code: "SYNOD_ERR_LOCK_LOST" });
});

it.each([1, 2, 20])("refuses every other limit without a write, while %i is in use", async (used) => {
  const { client, leave } = await startQueue(used, 1);
  const { revision } = await client.range("none");
  for (const limit of [1, 2, 3, 10, 20, 200].filter((each) => each !== used))
    await expect(client.withSemaphore("api", () => {}, { limit })).rejects.toMatchObject(OTHER_LIMIT);
  if (used > 1) await expect(client.withLock("api", () => {})).rejects.toMatchObject(OTHER_LIMIT);
  expect(await client.range("none")).toMatchObject({ revision });
  expect(client.keptLeases).toHaveLength(1);
  await client.withSemaphore("api/1", () => {}, { limit: 7 });
  await leave(0);
  await client.withSemaphore("api", () => {}, { limit: 7 });
});

it.each([
  [1, 2],
  [2, 1],
  [2, 3],
])("admits one of two callers that arrive together with the limits %i and %i", async (...limits) => {
  const { client } = await start();
  const outcomes: string[] = [];
  const work = ({ signal }: HeldLock): Promise<void> => {
    outcomes.push("holds");
    return untilAborted(signal);
  };
  for (const limit of limits) client.withSemaphore("api", work, { limit }).catch(({ code }) => outcomes.push(code));
  await expect.poll(() => outcomes.toSorted()).toEqual([OTHER_LIMIT.code, "holds"]);
});

it("refuses a bad limit", async () => {
  const { client } = await start();
  for (const options of [undefined, {}, ...[0, 1.5, "2", 1_001].map((limit) => ({ limit }))])
    await expect(client.withSemaphore("api", () => {}, options as SemaphoreOptions)).rejects.toThrow("limit");
});
