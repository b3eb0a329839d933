import { setTimeout as pause } from "node:timers/promises";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { untilAborted } from "../../../src/base/time/abort-signals.ts";
import type { HeldLock, SynodClient, Tick } from "../../../src/index.ts";
import { holdLock } from "../../harness/hold-lock.ts";
import { start } from "../start.ts";

const LOST = { code: "SYNOD_ERR_LOCK_LOST" };
const LONG = { ttlMs: 3_600_000 };
const depose = (client: SynodClient, { guard }: HeldLock): Promise<unknown> =>
  client.revokeLease(guard.key.replace(/.*\/|~synod/g, ""));
const forever = ({ signal }: HeldLock): Promise<void> => pause(LONG.ttlMs, undefined, { signal });

describe("withLock", () => {
  it("refuses a generator function, which would run only after the release", async () => {
    const { client } = await start();
    const locked = client.withLock("job", async function* () {
      yield 1;
    });
    await expect(locked).rejects.toThrow("work must not be a generator function");
  });

  it("fences every write, also of derived clients and inner locks", async () => {
    const { client } = await start();
    await client.put("a", "1");
    const outer = await holdLock(client, "outer", LONG);
    const inner = await holdLock(outer.client, "inner", LONG);
    await expect(inner.client.withLock("outer", forever)).rejects.toThrow("wait for itself");
    await depose(client, outer);
    for (const late of [
      outer.client,
      inner.client,
      outer.client.json().namespace("n/").text(),
      client.fenced(outer.guard),
    ]) {
      const writes = [
        late.put("a", "2"),
        late.put("a", "2", LONG),
        late.update("a", () => "2"),
        late.delete("a"),
        late.delete({ prefix: "a" }),
        late.transaction({ then: [{ delete: "a" }] }),
        late.register("a", "2"),
      ];
      await Promise.all(writes.map((write) => expect(write).rejects.toMatchObject(LOST)));
    }
    await untilAborted(inner.signal);
    expect(await client.get("a")).toMatchObject({ version: 1 });
    await inner.release();
    await expect(outer.release()).rejects.toMatchObject({ ...LOST, key: "outer" });
  });

  it("rejects after a loss, although its function has caught the refusal", async () => {
    const { client } = await start();
    const work = (lock: HeldLock): unknown => Promise.allSettled([depose(client, lock), lock.client.put("b", "")]);
    await expect(client.withLock("a", work, LONG)).rejects.toMatchObject(LOST);
  });

  it("ends what its client began when the function returns", async () => {
    const { client, service } = await start();
    await client.withLock("a", (lock) =>
      Promise.all([lock.client.watch("b").begun, lock.client.mirror("b"), lock.client.register("b", "")]),
    );
    await expect
      .poll(async () => [service.watches.size, await client.get("b"), client.keptLeases])
      .toEqual([0, null, []]);
  });

  it("lets nobody else in when its shared lease is closed, until the function returns", async () => {
    const { client } = await start();
    const lease = await client.keepLease(LONG);
    const work = async ({ signal, guard }: HeldLock): Promise<void> => {
      await lease.close();
      expect([signal.aborted, await client.leader("a")]).toMatchObject([true, guard]);
    };
    await client.withLock("a", work, { lease: lease.id });
    await expect.poll(() => client.leases()).toMatchObject({ leases: [] });
  });

  it("releases although the client has too many calls", async () => {
    const { client, connect } = await start();
    await connect({ maxOutstanding: 1 }).withLock("a", (lock) => void lock.client.get("b").catch(() => {}), LONG);
    expect(await client.leader("a")).toBeNull();
  });

  it("says why it waits if `renewWhile` returns nothing", async () => {
    const { client, warnings } = await start();
    await client.withLock("a", () => {}, { renewWhile: () => (warnings.length > 0 || undefined) as boolean });
    expect(warnings[0]?.message).toContain("must be true or false");
  });

  it("keeps the lock after its signal is aborted, until the function returns", async () => {
    const { client } = await start();
    const stop = new AbortController();
    const lock = await holdLock(client, "a", { signal: stop.signal });
    stop.abort();
    expect(lock.signal.aborted).toBe(true);
    await lock.client.put("goodbye", "");
    await lock.release();
    expect(await client.leader("a")).toBeNull();
  });
});

describe("whileLeading", () => {
  it.each<[string, (lock: HeldLock) => Promise<unknown>]>([
    ["returns", ({ signal }) => untilAborted(signal)],
    ["throws an AbortError", forever],
    ["is refused a write", ({ client }) => client.put("a", "")],
    ["catches a refused write", ({ client }) => client.put("a", "").catch(() => {})],
    ["leaves a watch", ({ client }) => client.watch("a")[Symbol.asyncIterator]().next()],
  ])("campaigns again after a loss, when its function %s", async (_, afterLoss) => {
    const { client, warnings } = await start();
    let runs = 0;
    const lead = (lock: HeldLock): unknown =>
      ++runs === 3 ? "done" : depose(client, lock).then(() => afterLoss(lock));
    expect(await client.whileLeading("billing", lead, LONG)).toBe("done");
    expect(warnings).toMatchObject([LOST, LOST]);
  });

  it("resolves and leaves nothing when its client closes, whether it leads or waits", async () => {
    const { client, connect } = await start();
    const other = connect();
    await client.register("a/me", "");
    const campaigns = [client.whileLeading("a", forever), client.whileLeading("a", forever)];
    await expect.poll(() => other.range("a/", { ownKeys: true })).toMatchObject({ count: 3 });
    await client.close();
    expect(await Promise.all(campaigns)).toEqual([undefined, undefined]);
    expect(await other.leases()).toMatchObject({ leases: [] });
  });
});

describe("oncePerTick", () => {
  const at = (second: number) => ({ everyMs: 60_000, at: new Date(second * 1_000) });
  const nameOf = (tick: Tick): string => `${tick.at.getTime() / 1_000}#${tick.attempt}`;

  it("runs each tick once and in order, although the replicas call a little apart", async () => {
    const { connect } = await start();
    const ran: number[] = [];
    const job = (tick: Tick): unknown => ran.push(Math.round(tick.at.getTime() / 60_000));
    const calls = [-1, 0, 9].flatMap((skew) => {
      const replica = connect();
      return [60, 120, 180].map((second) => replica.oncePerTick("job", job, { ...at(second + skew), catchUp: true }));
    });
    expect([(await Promise.all(calls)).filter(Boolean).length, ran]).toEqual([3, [1, 2, 3]]);
  });

  it.for([
    [true, [5, 3, 1, 4, 2, 6], 0],
    [false, [5, 6], 8],
  ] as const)("with catchUp %s, runs or reports each tick that was overtaken", async ([catchUp, runs, reports]) => {
    const { client, warnings } = await start();
    const ran: number[] = [];
    for (const minute of [5, 3, 1, 3, 4, 2, 1, 2, 4, 5, 6])
      await client.oncePerTick("job", () => ran.push(minute), { ...at(60 * minute), catchUp });
    expect([ran, warnings.length]).toEqual([runs, reports]);
  });

  it("remembers a bounded number of gaps, and repeats no tick that it has forgotten", async () => {
    const { client, warnings } = await start();
    const runs = (minute: number) => client.oncePerTick("job", () => {}, { ...at(60 * minute), catchUp: true });
    for (let minute = 2; minute <= 40; minute += 2) await runs(minute);
    expect([await runs(2), await runs(9), await runs(11)]).toEqual([false, false, true]);
    expect(warnings).toHaveLength(2);
  });

  it("repeats the tick of a replica that stopped, before a later one", async () => {
    const { client, connect } = await start();
    const stopping = connect();
    const giveUp = ({ signal }: Tick) => stopping.close({ timeoutMs: 0 }).then(() => signal.throwIfAborted());
    expect(await stopping.oncePerTick("job", giveUp, at(60))).toBe(false);
    for (const { id } of (await client.leases()).leases) await client.revokeLease(id);
    const ran: string[] = [];
    await client.oncePerTick("job", (tick) => ran.push(nameOf(tick)), at(120));
    expect(ran).toEqual(["60#2", "120#1"]);
  });

  it("runs only the latest of the ticks that came during a slow run, however many they are", async () => {
    const { client, connect, warnings } = await start();
    const ran: string[] = [];
    const calls: Promise<boolean>[] = [];
    const replicas = [client, connect()];
    const slow = async (): Promise<void> => {
      for (let minute = 2; minute <= 150; minute++) {
        for (const each of replicas)
          calls.push(each.oncePerTick("job", (tick) => ran.push(nameOf(tick)), at(60 * minute)));
        await client.status();
      }
    };
    expect(await client.oncePerTick("job", slow, at(60))).toBe(true);
    expect([(await Promise.all(calls)).filter(Boolean).length, ran]).toEqual([1, ["9000#1"]]);
    expect(warnings.filter(({ code }) => code === "SYNOD_ERR_TICK_SKIPPED")).toHaveLength(2 * 148);
  });

  it.for([
    [50_000, false, true],
    [70_000, false, false],
    [70_000, true, true],
  ] as const)("after %i ms behind another run, with catchUp %s, resolves with %s", async ([waitMs, catchUp, runs]) => {
    const { client, connect } = await start();
    vi.setSystemTime(Date.now());
    onTestFinished(() => void vi.useRealTimers());
    let waiting: Promise<boolean> | undefined;
    const slow = (): void => {
      waiting = connect().oncePerTick("job", () => {}, { ...at(120), catchUp, ...LONG });
      vi.setSystemTime(Date.now() + waitMs);
    };
    await client.oncePerTick("job", slow, { ...at(60), ...LONG });
    expect(await waiting).toBe(runs);
  });

  it("does not repeat a tick that threw, and gives up on one that is always interrupted", async () => {
    const { client, warnings } = await start();
    await expect(client.oncePerTick("job", () => Promise.reject(new Error("a bug")), at(60))).rejects.toThrow("a bug");
    const ran: string[] = [];
    const lose = (tick: Tick): Promise<unknown> =>
      depose(client, tick)
        .then(() => ran.push(nameOf(tick)))
        .then(() => forever(tick));
    expect(await client.oncePerTick("job", lose, at(120))).toBe(false);
    expect(ran).toEqual(["120#1", "120#2", "120#3", "120#4", "120#5"]);
    expect(warnings.at(-1)?.code).toBe("SYNOD_ERR_TICK_SKIPPED");
    expect(await client.oncePerTick("job", () => {}, at(180))).toBe(true);
  });
});
