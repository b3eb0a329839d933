import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, afterEach, beforeAll, expect, it } from "vitest";
import type { HeldLock, LeaseOptions, SynodClient } from "../../src/index.ts";
import { ACCESS, FILES, secret, SecureCluster } from "../security/access/secure-cluster.ts";

// The token "locks" loses its rule for the prefix `locks/`, and may get it back.

type Held = Pick<HeldLock, "signal" | "state" | "confirm" | "guard">;
type Hold = (client: SynodClient, name: string, work: (lock: Held) => unknown, ttl: LeaseOptions) => Promise<unknown>;

const OTHERS = ACCESS.rules.filter((rule) => !("token" in rule && rule.token === "locks"));
const GAPS = {
  "may write elsewhere": [...OTHERS, { token: "locks", prefix: "elsewhere/", may: "write" } as const],
  "has no rule left": OTHERS,
};
const HOLDERS: Readonly<Record<string, Hold>> = {
  lock: (client, name, work, ttl) => client.withLock(name, work, ttl),
  borrower: async (client, name, work, ttl) => client.withLock(name, work, { lease: (await client.keepLease(ttl)).id }),
  semaphore: (client, name, work, ttl) => client.withSemaphore(name, work, { ...ttl, limit: 2 }),
  election: (client, name, work, ttl) => client.whileLeading(name, work, ttl),
  partition: (client, name, work, ttl) => client.sharePartitions(name, ["p"], work, ttl),
};
const SOON = { timeout: 20_000 };

let cluster: SecureCluster;

beforeAll(async () => {
  cluster = await SecureCluster.create(FILES);
  await cluster.start(["a"]);
  await cluster.bootstrap();
});
afterEach(() => cluster.setAccess());
afterAll(() => cluster.members.remove());

function connect(token: string): { client: SynodClient; warnings: string[] } {
  const [client, warnings] = [cluster.client(secret(token)), [] as string[]];
  client.on("warning", ({ code }) => warnings.push(code));
  return { client, warnings };
}

/** Resolves with the first handle of each kind of holder. Their functions run until their signals are aborted. */
async function holdAll(client: SynodClient, prefix: string, ttl: LeaseOptions): Promise<Map<string, Held>> {
  const held = new Map<string, Held>();
  for (const [name, hold] of Object.entries(HOLDERS)) {
    const { promise, resolve } = Promise.withResolvers<Held>();
    hold(client, prefix + name, (lock) => (resolve(lock), once(lock.signal, "abort")), ttl).catch(() => {});
    held.set(name, await promise);
  }
  return held;
}

const allAre = (value: unknown): object => Object.fromEntries(Object.keys(HOLDERS).map((name) => [name, value]));

async function each(held: Map<string, Held>, look: (lock: Held) => unknown): Promise<object> {
  return Object.fromEntries(await Promise.all([...held].map(async ([name, lock]) => [name, await look(lock)])));
}

function confirmed(lock: Held): Promise<unknown> {
  return lock.confirm().then(
    () => true,
    ({ code }) => code,
  );
}

it.for(Object.entries(GAPS))("a mirror whose client %s is not current, and then goes on", async ([name, rules]) => {
  const [{ client, warnings }, { client: admin }] = [connect("locks"), connect("all")];
  const key = `locks/${name}`;
  await admin.put(key, "old");
  const mirror = await client.mirror(key);
  await cluster.setAccess({ rules });
  await expect.poll(() => [mirror.isCurrent, mirror.error?.code], SOON).toEqual([false, "SYNOD_ERR_FORBIDDEN"]);
  await admin.put(key, "new");
  await sleep(2_500);
  expect([mirror.isCurrent, mirror.get(key)]).toEqual([false, "old"]);
  await cluster.setAccess();
  await expect.poll(() => mirror.isCurrent, SOON).toBe(true);
  expect([mirror.get(key), mirror.error]).toEqual(["new", null]);
  expect(warnings.filter((code) => code === "SYNOD_ERR_FORBIDDEN")).toHaveLength(1);
});

it("holders that cannot see their keys confirm nothing, and have lost them after a TTL", async () => {
  const [{ client }, { client: admin }] = [connect("locks"), connect("all")];
  const ttl = { ttlMs: 4_000 };
  const held = await holdAll(client, "locks/long/", ttl);
  const registration = await client.register("locks/long/service", "", ttl);
  await cluster.setAccess({ rules: GAPS["may write elsewhere"] });
  for (const { guard } of held.values()) await admin.delete(guard.key);
  expect(await each(held, confirmed)).toEqual(allAre("SYNOD_ERR_LOCK_LOST"));
  expect(await each(held, ({ signal }) => signal.aborted)).toEqual(allAre(true));
  expect(client.isLeading("locks/long/election")).toBe(false);
  await expect.poll(() => registration.registered, SOON).toBe(false);
  await cluster.setAccess();
  await expect.poll(() => registration.registered, SOON).toBe(true);
});

it("holders and waiters that never ask give way after a TTL", async () => {
  const [{ client }, { client: admin }] = [connect("locks"), connect("all")];
  const ttl = { ttlMs: 4_000 };
  const held = await holdAll(client, "locks/quiet/", ttl);
  const waiter = client.withLock("locks/quiet/lock", () => "ran", ttl).catch(({ code }) => code);
  await expect.poll(async () => (await admin.range("locks/quiet/lock/", { ownKeys: true })).count).toBe(2);
  await cluster.setAccess({ rules: GAPS["may write elsewhere"] });
  await expect.poll(() => each(held, ({ signal }) => signal.aborted), SOON).toEqual(allAre(true));
  expect(await waiter).toBe("SYNOD_ERR_FORBIDDEN");
  expect(await admin.withLock("locks/quiet/lock", () => "ran")).toBe("ran");
  await cluster.setAccess();
  expect(await admin.withLock("locks/quiet/borrower", () => "ran", { waitMs: SOON.timeout })).toBe("ran");
});

it.for(Object.entries(GAPS))("a short gap costs nothing to a client that %s", async ([name, rules]) => {
  const [{ client }, { client: admin }] = [connect("locks"), connect("all")];
  const [prefix, ttl] = [`locks/short, ${name}/`, { ttlMs: 60_000 }];
  const keys = async (): Promise<object[]> =>
    (await admin.range(prefix, { ownKeys: true })).items.map(({ key, createRevision }) => ({ key, createRevision }));
  const held = await holdAll(client, prefix, ttl);
  const registration = await client.register(`${prefix}service`, "", ttl);
  const { length } = await keys();
  const waiter = client.withLock(`${prefix}lock`, () => "ran", ttl).catch(({ code }) => code);
  await expect.poll(keys).toHaveLength(length + 1);
  const before = await keys();
  await cluster.setAccess({ rules });
  const confirmations = each(held, confirmed);
  await sleep(2_500);
  await cluster.setAccess();
  expect(await confirmations).toEqual(allAre(true));
  expect(await each(held, ({ state }) => state)).toEqual(allAre("holding"));
  expect([registration.registered, await keys()]).toEqual([true, before]);
  // They watch their keys again: no renewal is due that could tell them.
  for (const { guard } of held.values()) await admin.delete(guard.key);
  await expect.poll(() => each(held, ({ signal }) => signal.aborted), { timeout: 10_000 }).toEqual(allAre(true));
  expect(await waiter).toBe("ran");
});
