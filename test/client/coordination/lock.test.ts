import { beforeEach, describe, expect, it, vi } from "vitest";
import { Coordination } from "../../../src/client/coordination/coordination.ts";
import type { Lock } from "../../../src/client/coordination/held-lock.ts";
import { SynodError } from "../../../src/base/errors/synod-error.ts";
import { keyFromText } from "../../../src/store/key.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { type FakeClient, FakeCluster, pass } from "./fake-cluster.ts";

const TTL_MS = 10_000;

let clock: ManualClock;
let cluster: FakeCluster;

let lastLease: bigint;
vi.mock("../../../src/api/random-ids.ts", () => ({ randomLeaseId: () => ++lastLease }));

beforeEach(() => {
  lastLease = 0xabn;
  clock = new ManualClock();
  cluster = new FakeCluster(clock);
});

interface Process {
  readonly client: FakeClient;
  readonly coordination: Coordination;
  readonly errors: string[];
}

function startProcess(): Process {
  const client = cluster.client();
  const errors: string[] = [];
  return { client, errors, coordination: new Coordination(client, clock, ({ code }) => errors.push(code)) };
}

function codeOf(promise: Promise<unknown>): Promise<string> {
  return promise.then(
    () => "fulfilled",
    (error: unknown) => (error instanceof SynodError ? error.code : String(error)),
  );
}

describe("a lock", () => {
  it("is a key under its name, with a lease and the create revision as token, as in etcd", async () => {
    const lock = await startProcess().coordination.lock("backup");
    expect(lock.key).toBe("backup/ac~synod");
    expect(cluster.get("backup/ac~synod")).toMatchObject({ createRevision: lock.token, lease: 0xacn });
    expect(lock.guard).toEqual({ key: keyFromText("backup/ac~synod"), token: 2 });
    expect(lock.held).toBe(true);
    await lock.release();
    expect([lock.held, lock.lost.aborted, cluster.keys]).toEqual([false, false, []]);
  });

  it("needs a name: without one, every key that begins with a slash would hold it", async () => {
    const { client, coordination } = startProcess();
    expect(await codeOf(coordination.lock(""))).toBe("SYNOD_ERR_BAD_REQUEST");
    expect(client.calls).toEqual([]);
  });

  it("passes to one waiter at a time, in their order, with growing tokens", async () => {
    const order: number[] = [];
    const waiters = [0, 1, 2, 3].map(startProcess);
    const locks: Lock[] = [];
    for (const [index, { coordination }] of waiters.entries()) {
      void coordination.lock("backup").then((lock) => {
        order.push(index);
        locks.push(lock);
      });
      await pass(clock, 0);
    }
    for (let holder = 0; holder < waiters.length; holder++) {
      expect(order).toEqual([0, 1, 2, 3].slice(0, holder + 1));
      const before = waiters.map(({ client }) => client.calls.length);
      await locks[holder]?.release();
      await pass(clock, 0);
      const calling = waiters.filter(
        ({ client }, index) => index !== holder && client.calls.length > (before[index] ?? 0),
      );
      expect(calling).toEqual([]);
    }
    const tokens = locks.map(({ token }) => token);
    expect(tokens).toEqual(tokens.toSorted((a, b) => a - b));
    expect(cluster.watchers).toBe(0);
  });

  it("is free after its TTL if the holder dies", async () => {
    const dead = startProcess();
    await dead.coordination.lock("backup", { ttlMs: TTL_MS });
    dead.client.network.renewLease = "refuse";
    const next = startProcess().coordination.lock("backup");
    await pass(clock, TTL_MS);
    expect(cluster.keys.length).toBe(2);
    await pass(clock, 1);
    expect((await next).held).toBe(true);
  });

  // Few keys fit into the answer to the first write. Many need further reads, or exceed a transaction's budget.
  it.each([1, 20, 51_000])("ignores %i other keys under its name, and the locks below it", async (count) => {
    const { coordination } = startProcess();
    const { id } = await coordination.keepLease();
    const put = (key: string, lease = 0n): unknown =>
      cluster.write({ type: "put", key: keyFromText(key), value: keyFromText("data"), lease });
    for (let number = 0; number < count; number++) put(`billing/${number}`);
    put("billing/last-invoice");
    put("billing/cafe", id);
    await coordination.lock("billing/eu");
    expect(await coordination.leader("billing")).toBeNull();
    const first = await coordination.lock("billing", { waitMs: 0, value: "first" });
    put("billing/between");
    let second: Lock | undefined;
    void coordination.lock("billing").then((lock) => (second = lock));
    await pass(clock, 0);
    expect(await codeOf(coordination.lock("billing", { waitMs: 0 }))).toBe("SYNOD_ERR_LOCK_HELD");
    expect([second, (await coordination.leader("billing"))?.value]).toEqual([undefined, "first"]);
    await first.release();
    await pass(clock, 0);
    expect(second?.held).toBe(true);
  });

  it.each([
    ["ff", 255n],
    ["255", 255n],
    ["-ff", -255n],
  ])("waits for the key %s of an etcd client", async (name, id) => {
    cluster.execute({ type: "grantLease", id, ttlMs: TTL_MS, nonce: 0, retry: { kind: "none" } }, "leaseGranted");
    cluster.write({ type: "put", key: keyFromText(`backup/${name}`), value: new Uint8Array(0), lease: id });
    expect(await codeOf(startProcess().coordination.lock("backup", { waitMs: 0 }))).toBe("SYNOD_ERR_LOCK_HELD");
  });

  it("is taken once if the answer to a request is lost", async () => {
    const { client, coordination } = startProcess();
    client.network.execute = "loseAnswer";
    const locking = coordination.lock("backup");
    await pass(clock, 0);
    expect(cluster.keys).toEqual(["backup/ac~synod"]);
    delete client.network.execute;
    await pass(clock, 100);
    expect(await locking).toMatchObject({ held: true, token: 2 });
  });

  it("does not count as held just because an earlier attempt held it", async () => {
    const { client, coordination } = startProcess();
    client.network.execute = "loseAnswer";
    const locking = coordination.lock("backup");
    await pass(clock, 0);
    cluster.delete("backup/ac~synod");
    const other = await startProcess().coordination.lock("backup");
    delete client.network.execute;
    await pass(clock, 500);
    expect([other.held, cluster.keys.length]).toEqual([true, 2]);
    await other.release();
    await pass(clock, 500);
    expect((await locking).token).toBeGreaterThan(other.token);
  });

  it("counts its TTL from the first sending, and is renewed before use if the response was slow", async () => {
    const { client, coordination } = startProcess();
    const execute = client.execute.bind(client);
    let delayMs = 1_000;
    client.execute = (write) =>
      execute(write).then((answer) => new Promise((resolve) => clock.schedule(delayMs, () => resolve(answer))));
    const remaining: number[] = [];
    for (delayMs of [1_000, 9_000]) {
      void coordination.lock(`${delayMs}`, { ttlMs: TTL_MS }).then((lock) => remaining.push(lock.remainingMs));
      await pass(clock, delayMs);
    }
    expect(remaining).toEqual([7_500, 8_500]);
  });

  it("is given up after waitMs, even while the renewal after a slow response is under way", async () => {
    const { client, coordination } = startProcess();
    const execute = client.execute.bind(client);
    client.execute = (write) => new Promise((resolve) => clock.schedule(4_000, () => resolve(execute(write))));
    client.network.renewLease = "swallow";
    const code = codeOf(coordination.lock("backup", { ttlMs: TTL_MS, waitMs: 5_000 }));
    await pass(clock, 5_000);
    expect(cluster.keys).toEqual([]);
    expect(await code).toBe("SYNOD_ERR_TIMEOUT");
  });

  it("waits in the client while 128 others are being requested", async () => {
    const { client, coordination } = startProcess();
    client.network.execute = "swallow";
    for (let index = 0; index < 200; index++) void coordination.lock(`${index}`);
    await pass(clock, 0);
    expect(client.calls.length).toBe(128);
  });

  it("reports its renewals, but not its loss", async () => {
    const { client, coordination } = startProcess();
    const lock = await coordination.lock("backup", { ttlMs: TTL_MS });
    let renewals = 0;
    lock.onRenewed(() => (renewals += 1));
    await pass(clock, TTL_MS - 1);
    client.network.renewLease = "refuse";
    await pass(clock, TTL_MS);
    expect([renewals, lock.lost.aborted]).toEqual([2, true]);
  });

  it("looks for its key after each renewal, if it gets no watch", async () => {
    const { client, coordination, errors } = startProcess();
    client.untilChanged = () => Promise.reject(new SynodError("SYNOD_ERR_QUOTA"));
    const lock = await coordination.lock("backup", { ttlMs: TTL_MS });
    await pass(clock, 100);
    cluster.delete(lock.key);
    await pass(clock, TTL_MS / 3);
    expect([lock.lost.aborted, errors]).toEqual([true, ["SYNOD_ERR_QUOTA"]]);
  });

  it.each<[string, (key: string) => unknown]>([
    ["deletes its key", (key) => cluster.delete(key)],
    ["revokes its lease", () => cluster.revoke(0xacn)],
    [
      "overwrites its key",
      (key) => cluster.write({ type: "put", key: keyFromText(key), value: Uint8Array.of(), lease: 0n }),
    ],
  ])("is lost at once if somebody %s", async (_, interfere) => {
    const lock = await startProcess().coordination.lock("backup", { ttlMs: TTL_MS });
    await pass(clock, 100);
    interfere(lock.key);
    await pass(clock, 0);
    expect([lock.held, lock.lost.aborted, lock.graceMs, cluster.keys]).toEqual([false, true, 0, []]);
    await pass(clock, TTL_MS);
    expect(clock.pending).toBe(0);
  });
});

describe("waiting for a lock", () => {
  it("costs one request more than taking a free lock", async () => {
    const holder = await startProcess().coordination.lock("backup");
    const { client, coordination } = startProcess();
    const locking = coordination.lock("backup");
    await pass(clock, 0);
    await holder.release();
    await pass(clock, 0);
    await (await locking).release();
    expect(client.calls).toEqual(["execute", "untilTurn", "revokeLease"]);
  });

  it("does not begin with waitMs 0, and makes no other contender wait", async () => {
    const holder = await startProcess().coordination.lock("backup");
    const { revision } = cluster;
    expect(await codeOf(startProcess().coordination.lock("backup", { waitMs: 0 }))).toBe("SYNOD_ERR_LOCK_HELD");
    expect(cluster.keys).toEqual([holder.key]);
    expect(cluster.revision).toBe(revision);
    await holder.release();
    expect((await startProcess().coordination.lock("backup", { waitMs: 0 })).held).toBe(true);
  });

  it("ends after waitMs, and leaves nothing behind", async () => {
    const holder = await startProcess().coordination.lock("backup");
    const code = codeOf(startProcess().coordination.lock("backup", { waitMs: 3_000 }));
    await pass(clock, 2_999);
    expect(cluster.keys.length).toBe(2);
    await pass(clock, 1);
    expect([await code, cluster.keys]).toEqual(["SYNOD_ERR_LOCK_HELD", [holder.key]]);
  });

  it("ends with the signal's reason", async () => {
    const holder = await startProcess().coordination.lock("backup");
    const stop = new AbortController();
    const locking = startProcess().coordination.lock("backup", { signal: stop.signal });
    const outcome = expect(locking).rejects.toThrow("enough");
    await pass(clock, 0);
    stop.abort(new Error("enough"));
    await outcome;
    expect(cluster.keys).toEqual([holder.key]);
  });

  it("reports the reason if the cluster never answered", async () => {
    const { client, coordination, errors } = startProcess();
    client.network.execute = "refuse";
    const [soon, later] = [
      codeOf(coordination.lock("backup", { waitMs: 0 })),
      codeOf(coordination.lock("backup", { waitMs: 60_000 })),
    ];
    await pass(clock, 10_000);
    expect(await soon).toBe("SYNOD_ERR_NO_LEADER");
    expect(new Set(errors)).toEqual(new Set(["SYNOD_ERR_NO_LEADER"]));
    await pass(clock, 50_000);
    expect(await later).toBe("SYNOD_ERR_NO_LEADER");
  });

  it("continues after an outage that ended the waiter's lease", async () => {
    const holder = await startProcess().coordination.lock("backup");
    const { client, coordination } = startProcess();
    const locking = coordination.lock("backup");
    await pass(clock, 1_000);
    for (const method of ["renewLease", "execute", "range"] as const) client.network[method] = "refuse";
    await pass(clock, 3 * TTL_MS);
    expect(cluster.keys).toEqual([holder.key]);
    for (const method of ["renewLease", "execute", "range"] as const) delete client.network[method];
    await pass(clock, 2_000);
    expect(cluster.keys.length).toBe(2);
    await holder.release();
    await pass(clock, 0);
    expect((await locking).held).toBe(true);
  });
});

describe("locks on a shared lease", () => {
  it("exclude each other, too", async () => {
    const { coordination } = startProcess();
    const lease = await coordination.keepLease();
    const first = await coordination.lock("backup", { lease });
    expect(await codeOf(coordination.lock("backup", { lease, waitMs: 0 }))).toBe("SYNOD_ERR_LOCK_HELD");
    const second = coordination.lock("backup", { lease });
    await pass(clock, 0);
    expect(cluster.keys.length).toBe(2);
    await first.release();
    await pass(clock, 0);
    await (await second).release();
    expect([cluster.keys, lease.held]).toEqual([[], true]);
  });

  it("reuse the same key, which a late copy of a release does not delete", async () => {
    const { client, coordination } = startProcess();
    const lease = await coordination.keepLease();
    const first = await coordination.lock("backup", { lease });
    const release = vi.spyOn(client, "execute");
    await first.release();
    const [lateCopy] = release.mock.calls;
    const second = await coordination.lock("backup", { lease });
    expect(await client.execute(...(lateCopy as Parameters<FakeClient["execute"]>))).toMatchObject({
      succeeded: false,
    });
    expect([second.key, cluster.keys]).toEqual([first.key, [first.key]]);
  });

  it("leave nothing behind if the wait ends while the outcome of a request is unknown", async () => {
    const { client, coordination } = startProcess();
    const lease = await coordination.keepLease();
    client.network.execute = "loseAnswer";
    const code = codeOf(coordination.lock("backup", { lease, waitMs: 1_000 }));
    await pass(clock, 1_000);
    delete client.network.execute;
    await pass(clock, 1_000);
    expect([await code, cluster.keys]).toEqual(["SYNOD_ERR_OUTCOME_UNKNOWN", []]);
  });

  it("are released after an outage, for which the caller does not wait", async () => {
    const { client, coordination } = startProcess();
    const lock = await coordination.lock("a", { lease: await coordination.keepLease() });
    client.network.execute = "refuse";
    await Promise.all([lock.release(), pass(clock, 3_000)]);
    delete client.network.execute;
    await pass(clock, 1_000);
    expect(cluster.keys).toEqual([]);
  });

  it("are lost with the lease", async () => {
    const { client, coordination } = startProcess();
    const lease = await coordination.keepLease({ ttlMs: TTL_MS });
    const locks = [await coordination.lock("a", { lease }), await coordination.lock("b", { lease })];
    client.network.renewLease = "refuse";
    await pass(clock, TTL_MS);
    expect(locks.map(({ lost }) => lost.aborted)).toEqual([true, true]);
    expect(await codeOf(coordination.lock("c", { lease }))).toBe("SYNOD_ERR_LOCK_LOST");
  });
});

it("is lost when its client is closed, and nobody waits any longer", async () => {
  const { coordination } = startProcess();
  const lock = await coordination.lock("backup");
  const waiting = codeOf(coordination.lock("backup"));
  await pass(clock, 0);
  coordination.lifeCycles.close();
  expect([lock.held, lock.lost.aborted, await waiting]).toEqual([false, true, "SYNOD_ERR_CLOSED"]);
});
