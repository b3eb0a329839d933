import { expect, it, vi } from "vitest";
import { Coordination } from "../../../src/client/coordination/coordination.ts";
import { untilAborted } from "../../../src/base/time/abort-signals.ts";
import { eventually } from "../../server/http/fixture.ts";
import { holdLock } from "../../harness/hold-lock.ts";
import { start } from "../start.ts";
import { namesUpTo } from "./worker-pool.ts";

const LOST = { code: "SYNOD_ERR_LOCK_LOST" };

it("excludes without deadlock, for any order and overlap", async () => {
  const { connect, warnings } = await start();
  const busy = new Set<string>();
  const callers = ["ab", "ba", "bc", "ca", "cba", "aa", "dcb", "ad"].map(async (letters) => {
    const [client, names] = [connect(), letters.split("")];
    for (let round = 0; round < 5; round++) {
      await client.withLocks(names, async ({ client: fenced }) => {
        expect(names.filter((name) => busy.has(name))).toEqual([]);
        for (const name of names) busy.add(name);
        await fenced.put("x", "");
        for (const name of names) busy.delete(name);
      });
    }
  });
  await Promise.all(callers);
  expect(warnings).toEqual([]);
});

it("holds 64 locks on one lease, and leaves a transaction 64 steps", async () => {
  const { client } = await start();
  const names = namesUpTo(64);
  await client.withLocks(names, async ({ client: fenced, tokens }) => {
    expect(client.keptLeases).toHaveLength(1);
    for (const name of names) expect(await client.leader(name)).toMatchObject({ token: tokens[name] });
    await fenced.transaction({ then: names.map((put) => ({ put, value: "" })) });
  });
  expect((await client.leases()).leases).toEqual([]);
  for (const bad of [[], [""], "ab", namesUpTo(65)])
    await expect(client.withLocks(bad as string[], () => {})).rejects.toMatchObject({ code: "SYNOD_ERR_BAD_REQUEST" });
});

it.each(["a", "b", "c"] as const)("stops when %s is lost, and frees no other lock under the function", async (lost) => {
  const { client } = await start();
  let seen: unknown;
  const call = client.withLocks(["a", "b", "c"], async (held) => {
    await client.delete(held.guards[lost].key);
    const write = await held.client.put("x", "").catch((error: unknown) => error);
    await untilAborted(held.signal);
    await client.put("barrier", "");
    const holders = await Promise.all(["a", "b", "c"].map((name) => client.leader(name)));
    seen = { write, state: held.state, kept: holders.filter(Boolean).length };
  });
  await expect(call).rejects.toMatchObject(LOST);
  expect(seen).toMatchObject({ write: LOST, state: "lost", kept: 2 });
  await expect.poll(async () => (await client.leases()).leases).toEqual([]);
});

it("has one waitMs for all, and keeps no lock when it gives up", async () => {
  const { client } = await start();
  const { id: lease } = await client.keepLease();
  await holdLock(client, "b");
  const refused = client.withLocks(["a", "b"], () => {}, { waitMs: 0, lease });
  await expect(refused).rejects.toMatchObject({ code: "SYNOD_ERR_LOCK_HELD" });
  expect(await client.leader("a")).toBeNull();
  using lock = vi.spyOn(Coordination.prototype, "lock");
  await client.withLocks(["a", "c"], () => {}, { waitMs: 60_000, lease });
  const [first, second] = lock.mock.calls.map(([, options]) => options?.waitMs);
  expect(second).toBeLessThan(first as number);
});

it("begins again if it loses its lease while it waits", async () => {
  const { client, connect } = await start();
  const blocker = await holdLock(connect(), "b");
  const call = client.withLocks(["a", "b"], ({ client: fenced }) => fenced.put("x", ""));
  await eventually(() => client.isLeading("a"), "it has the first lock");
  await client.revokeLease(client.keptLeases[0] as string);
  await blocker.release();
  await expect(call).resolves.toHaveProperty("revision");
});

it("ends its lease if the key of a later lock is refused", async () => {
  const { client } = await start();
  const call = client.withLocks(["a", "z".repeat(9_000)], () => {});
  await expect(call).rejects.toMatchObject({ code: "SYNOD_ERR_KEY_LENGTH" });
  expect(client.keptLeases).toEqual([]);
});
