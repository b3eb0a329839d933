import { describe, expect, it, vi } from "vitest";
import { systemClock } from "../../../src/base/system/system-clock.ts";
import { untilAborted } from "../../../src/base/time/abort-signals.ts";
import { type Client, type HeldLock, type SynodClient, SynodError } from "../../../src/index.ts";
import { startApi } from "../../server/http/fixture.ts";
import { holdLock } from "../../harness/hold-lock.ts";
import { start } from "../start.ts";

const LONG = { ttlMs: 3_600_000 };
const HOURLY = { ...LONG, everyMs: 3_600_000 };
const CLOSED = { code: "SYNOD_ERR_CLOSED" };

/** A clock whose timers can be fired early. */
function hastyClock() {
  const timers = new Map<() => void, number>();
  const schedule = (delayMs: number, callback: () => void): (() => void) => {
    const cancel = (): void => void (timers.delete(fire) && cancelTimer());
    const fire = (): void => [cancel, callback].forEach((step) => step());
    const cancelTimer = systemClock.schedule(delayMs, fire);
    timers.set(fire, delayMs);
    return cancel;
  };
  const fire = (fromMs: number, toMs = fromMs): void => {
    for (const [timer, delayMs] of [...timers]) if (delayMs >= fromMs && delayMs <= toMs && timers.has(timer)) timer();
  };
  return { ...systemClock, schedule, fire };
}

/** Starts a function that ignores its signal. `end` lets it return, and settles as its call does. */
async function running(call: (work: (lock: HeldLock) => Promise<void>) => Promise<unknown>) {
  const [started, ended] = [Promise.withResolvers<HeldLock>(), Promise.withResolvers<void>()];
  const result = call((lock) => {
    started.resolve(lock);
    return ended.promise;
  });
  const lock = await started.promise;
  return { lock, end: () => Promise.resolve(ended.resolve()).then(() => result) };
}

describe("a drain", () => {
  it.each(["its own", "a shared", "a shared and closed"])(
    "keeps renewing %s lease, and says why it waits",
    async (kind) => {
      const { client: other, connect, service, warnings } = await start();
      const clock = hastyClock();
      const client = connect({ clock });
      const lease = kind === "its own" ? null : await client.keepLease(LONG);
      const job = await running((work) => client.withLock("a", work, lease ? { lease: lease.id } : LONG));
      if (kind.endsWith("closed")) await lease?.close();
      const closed = client.close();
      const { slot } = service.state;
      clock.fire(1_000, 10_000);
      await expect.poll(() => warnings).toMatchObject([{ code: "SYNOD_ERR_STILL_RUNNING", key: "a" }]);
      clock.fire(LONG.ttlMs / 4, LONG.ttlMs / 3);
      await expect.poll(() => service.state.slot).toBe(slot + 1);
      await job.lock.confirm();
      await Promise.all([job.end(), closed]);
      expect(await other.leases()).toMatchObject({ leases: [] });
    },
  );

  it("serves reads, writes and mirrors, but takes no new work", async () => {
    const { client } = await start();
    const job = await running((work) => client.withLock("a", work, LONG));
    const clients = [client, job.lock.client];
    const mirrors = await Promise.all(clients.map((each) => each.mirror("b")));
    const closed = client.close();
    const work = vi.fn<() => void>();
    for (const each of clients) await each.update("b", (value = "") => `${value}x`);
    await expect(client.withLock("c", work)).rejects.toMatchObject(CLOSED);
    await expect(client.register("c", "")).rejects.toMatchObject(CLOSED);
    await expect(client.watch("c").begun).rejects.toMatchObject(CLOSED);
    expect(await client.oncePerTick("c", work, HOURLY)).toBe(false);
    for (const each of clients)
      await Promise.all([each.whileLeading("c", work), each.sharePartitions("c", ["p"], work)]);
    await expect(client.keepLease()).rejects.toMatchObject(CLOSED);
    await expect.poll(() => mirrors.map((mirror) => mirror.get("b"))).toEqual(["xx", "xx"]);
    await Promise.all([job.end(), closed]);
    expect([work.mock.calls, ...mirrors.map(({ error }) => error)]).toMatchObject([[], CLOSED, CLOSED]);
  });

  it("lets a tick under a leader finish, but aborts it when that leader is gone", async () => {
    const { client } = await start();
    const leader = await running((work) => client.whileLeading("a", work, LONG));
    const tick = await running((work) => leader.lock.client.oncePerTick("job", work, HOURLY));
    void client.close();
    expect([leader.lock.signal.aborted, tick.lock.signal.aborted]).toEqual([true, false]);
    await leader.end();
    expect([tick.lock.signal.aborted, await tick.end()]).toEqual([true, true]);
  });

  it("ends at the earliest limit, and revokes no lease then", async () => {
    const { client, connect } = await start();
    const { id } = await client.keepLease(LONG);
    const job = await running((work) => client.withLock("a", work, { lease: id }));
    await Promise.all([{}, { timeoutMs: 1 }, { timeoutMs: LONG.ttlMs }].map((limit) => client.close(limit)));
    await expect(job.lock.client.put("b", "")).rejects.toMatchObject(CLOSED);
    expect(await connect().leader("a")).toMatchObject(job.lock.guard);
    await expect(job.end()).rejects.toMatchObject({ code: "SYNOD_ERR_LOCK_LOST" });
  });
});

type Holding = (client: Client, name: string, work: (lock: HeldLock) => Promise<void>) => Promise<unknown>;
const ONE_RUN: Record<string, Holding> = {
  withLock: (client, name, work) => client.withLock(name, work, LONG),
  withLocks: (client, name, work) => client.withLocks([name, `${name}2`], work as never, LONG),
  withSemaphore: (client, name, work) => client.withSemaphore(name, work, { ...LONG, limit: 2 }),
  oncePerTick: (client, name, work) => client.oncePerTick(name, work, HOURLY),
};

describe.each(
  Object.entries<Holding>({
    ...ONE_RUN,
    whileLeading: (client, name, work) => client.whileLeading(name, work, LONG),
    sharePartitions: (client, name, work) => client.sharePartitions(name, ["p"], work, LONG),
  }),
)("the function of %s", (outer, call) => {
  it.each(["before", "after"])("finishes the calls that it began %s close()", async (when) => {
    const { client, connect } = await start();
    const lease = await client.keepLease(LONG);
    const job = await running((work) => call(client, "a", work));
    const fenced = job.lock.client.namespace("n").json().text();
    if (when === "after") void client.close();
    const [watch, leaders] = [fenced.watch("done/", { from: 1 }), fenced.watchLeader("nobody")];
    const work =
      (name: string) =>
      async ({ client, signal }: HeldLock) => {
        expect(signal.aborted).toBe(![outer, name].includes("oncePerTick"));
        await client.put(`done/${name}`, "");
      };
    const writes = [
      ...Object.entries(ONE_RUN).map(([name, inner]) => inner(fenced, name, work(name))),
      fenced.withLock("shared", work("shared"), { lease: lease.id }),
      fenced.register("done/register", "", LONG),
      fenced.put("done/ttl", "", LONG),
      fenced.update("done/update", () => ""),
      fenced.transaction({ then: [{ put: "done/transaction", value: "" }] }),
    ];
    const calls = Promise.all([fenced.mirror("done/"), leaders.next(), ...writes]);
    const closed = client.close();
    const [mirror, leader] = await calls;
    const seen: string[] = [];
    for await (const { key } of watch) if (seen.push(key) === writes.length) break;
    expect([seen.length, leader]).toEqual([writes.length, { done: false, value: null }]);
    await expect.poll(() => mirror.size).toBe(writes.length);
    await Promise.all([job.end(), closed]);
    expect((await connect().leases()).leases, "only the key with a TTL keeps its lease").toHaveLength(1);
  });

  it("keeps a close() waiting that it has started itself, and a warning names it", async () => {
    const { connect, warnings } = await start();
    const clock = hastyClock();
    const client = connect({ clock });
    const onClosed = vi.fn<() => void>();
    const job = await running((work) =>
      call(client, "slow", (lock) => (void client.close().then(onClosed), work(lock))),
    );
    clock.fire(1_000);
    clock.fire(10_000);
    await expect.poll(() => warnings.join()).toMatch(/"slow.*still runs.*void close/);
    expect(onClosed).not.toHaveBeenCalled();
    await job.end();
    await expect.poll(() => onClosed).toHaveBeenCalled();
  });
});

describe("a leader that throws", () => {
  const call = (client: SynodClient, work: () => unknown): Promise<unknown> => client.whileLeading("a", work, LONG);

  it.each(["has no leader", "is silent"])(
    "runs again while the cluster %s, but not once it is healthy",
    async (fault) => {
      const { client, service, warnings } = await start();
      const fail = async (): Promise<void> => {
        const { requests } = service;
        if (fault === "is silent") service.holding = true;
        else service.refuse = () => new SynodError("SYNOD_ERR_NO_LEADER");
        const patience = new AbortController();
        const read = client.get("b", { signal: patience.signal }).catch(() => {});
        // The timer starts after the call. Otherwise a pause between them would shorten the silence.
        setTimeout(() => patience.abort(), 120);
        await read;
        await expect.poll(() => service.requests).toBeGreaterThan(requests);
        Object.assign(service, { holding: false, refuse: () => null }).release();
        throw new TypeError("wrapped");
      };
      const work = vi
        .fn<() => unknown>()
        .mockImplementationOnce(fail)
        .mockRejectedValue(new SynodError("SYNOD_ERR_TIMEOUT", "a bug"));
      await expect(call(client, work)).rejects.toThrow("a bug");
      expect(warnings).toMatchObject([{ code: "SYNOD_ERR_UNREACHABLE", cause: { message: "wrapped" } }]);
      expect(await client.leader("a")).toBeNull();
    },
  );

  it("runs again if only a later read finds that the cluster is silent", async () => {
    const { connect, service } = await start();
    const clock = hastyClock();
    const work = vi.fn<() => unknown>().mockImplementationOnce(() => {
      service.holding = true;
      throw new Error("a time limit of the program");
    });
    const result = call(connect({ clock }), work);
    await expect.poll(() => service.heldCount).toBeGreaterThan(0);
    for (let step = 0; step < 8; step++) {
      clock.fire(250);
      await new Promise(setImmediate);
    }
    Object.assign(service, { holding: false }).release();
    await result;
    expect(work).toHaveBeenCalledTimes(2);
  });
});

describe("a tick that returned in an outage, and then lost its lease", () => {
  const RECORD = "a.last-tick~synod";

  /** Another process gets the lock before the runner is back. */
  async function cutOffRunner() {
    const { connect, service, api, port, warnings } = await start();
    const other = connect({ endpoints: [(await startApi({}, service)).endpoint] });
    const clock = hastyClock();
    const client = connect({ clock });
    const tick = await running((work) => client.oncePerTick("a", work, HOURLY));
    const [lease = ""] = client.keptLeases;
    await api.close();
    const ran = tick.end();
    await other.status();
    clock.fire(LONG.ttlMs / 2, LONG.ttlMs);
    await other.revokeLease(lease);
    return { client, clock, warnings, other, ran, comeBack: () => startApi({}, service, port) };
  }

  it("is recorded before its process gets the lock again", async () => {
    const { other, ran, comeBack } = await cutOffRunner();
    const next = await holdLock(other, "a", LONG);
    await comeBack();
    await expect.poll(async () => (await other.get(RECORD))?.value, { timeout: 10_000 }).toContain("success");
    await next.release();
    expect([await ran, await other.oncePerTick("a", () => {}, HOURLY)]).toEqual([true, false]);
  });

  it("is recorded although its client is closing", async () => {
    const { client, clock, other, ran, comeBack } = await cutOffRunner();
    const closed = client.close();
    await other.status();
    clock.fire(2_000);
    await Promise.all([comeBack(), closed]);
    expect([await ran, await other.oncePerTick("a", () => {}, HOURLY)]).toEqual([true, false]);
  });

  it.each([{}, { timeoutMs: 0 }])("lets close(%o) end with a warning if the outage lasts", async (limit) => {
    const { client, clock, warnings, ran } = await cutOffRunner();
    const closed = client.close(limit);
    const warningsLater = (): string => {
      if (limit.timeoutMs === undefined) clock.fire(1_000, 20_000);
      return warnings.join();
    };
    await expect.poll(warningsLater).toContain("may run again");
    await Promise.all([ran, closed]);
  });

  it("is not repeated if another replica has begun it and given up", async () => {
    const { other, ran, comeBack } = await cutOffRunner();
    const stop = new AbortController();
    const giveUp = (): void => (stop.abort(), stop.signal.throwIfAborted());
    expect(await other.oncePerTick("a", giveUp, { ...HOURLY, signal: stop.signal })).toBe(false);
    await Promise.all([comeBack(), ran]);
    expect((await other.json().get(RECORD))?.value).toMatchObject({ attempt: 1, outcome: "success" });
  });

  it("leaves the record of a later run alone", async () => {
    const { other, ran, comeBack } = await cutOffRunner();
    await other.oncePerTick("a", () => {}, HOURLY);
    await Promise.all([comeBack(), ran]);
    expect((await other.json().get(RECORD))?.value).toMatchObject({ attempt: 2 });
  });
});

describe("a warning", () => {
  it("comes at a loss, and again until the function returns", async () => {
    const { connect, warnings } = await start();
    const clock = hastyClock();
    const client = connect({ clock });
    const job = await running((work) => client.withLock("a", work, LONG));
    await client.revokeLease(client.keptLeases[0] as string);
    await untilAborted(job.lock.signal);
    clock.fire(2_000);
    clock.fire(4_000);
    await job.end().catch(() => {});
    clock.fire(8_000);
    await client.status();
    expect(warnings).toMatchObject(
      ["LOCK_LOST", "STILL_RUNNING", "STILL_RUNNING"].map((code) => ({ code: `SYNOD_ERR_${code}`, key: "a" })),
    );
  });

  it("names a deadlock, but no caller that only waits", async () => {
    const { connect, service, warnings } = await start();
    const clock = hastyClock();
    const [one, two] = [connect({ clock }), connect({ clock })];
    const stop = new AbortController();
    const wait = (client: Client, name: string): void =>
      void client.withLock(name, () => {}, { ...LONG, signal: stop.signal }).catch(() => {});
    const hold = (client: SynodClient, name: string) => running((work) => client.withLock(name, work, LONG));
    const [a, b, d] = await Promise.all([hold(one, "a"), hold(two, "b"), hold(one, "d")]);
    wait(one, "a");
    wait(d.lock.client, "a");
    wait(a.lock.client, "b");
    wait(b.lock.client, "a");
    await expect.poll(() => service.state.counts.keys).toBe(7);
    clock.fire(2_000);
    await expect
      .poll(() => [...new Set(warnings.map(({ message }) => message))].sort())
      .toEqual([expect.stringMatching(/holds the lock "b", and waits for "a".*both wait forever/)]);
    stop.abort();
    await Promise.all([a, b, d].map(({ end }) => end()));
  });

  it("tells the earlier of two registrations, which leaves the key alone until it is free", async () => {
    const { client, connect, warnings } = await start();
    const first = await client.register("a", "first", LONG);
    const second = await connect().register("a", "second", LONG);
    await expect.poll(() => warnings).toMatchObject([{ code: "SYNOD_ERR_KEY_TAKEN", key: "a" }]);
    await first.update("updated");
    expect([first.registered, second.registered, (await client.get("a"))?.value]).toEqual([false, true, "second"]);
    await second.close();
    await expect.poll(async () => [first.registered, (await client.get("a"))?.value]).toEqual([true, "updated"]);
  });
});
