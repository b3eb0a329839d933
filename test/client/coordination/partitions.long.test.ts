import { expect, it, vi } from "vitest";
import { systemClock } from "../../../src/base/system/system-clock.ts";
import { untilAborted } from "../../../src/base/time/abort-signals.ts";
import { SynodError } from "../../../src/index.ts";
import { FakeService } from "../../server/http/fake-service.ts";
import { eventually, startApi } from "../../server/http/fixture.ts";
import { start } from "../start.ts";
import { WorkerPool, namesUpTo } from "./worker-pool.ts";

const TWELVE = namesUpTo(12);

/** The worker `a` runs all partitions. */
async function startAlone(partitions = TWELVE) {
  const [started, pool] = [await start(), new WorkerPool()];
  const call = pool.join("a", started.client, partitions);
  await pool.reaches({ a: partitions.length });
  return { ...started, pool, call };
}

it("moves only the share of a worker that joins or leaves, with one lease for each call", async () => {
  const { client, connect, pool, warnings } = await startAlone();
  const stop = new AbortController();
  const second = pool.join("b", client, TWELVE.toReversed(), { signal: stop.signal });
  await pool.reaches({ a: 6, b: 6 });
  void pool.join("c", connect(), [...TWELVE, ...TWELVE]);
  await pool.reaches({ a: 4, b: 4, c: 4 });
  expect((await client.leases()).leases).toHaveLength(3);
  stop.abort();
  await second;
  await pool.reaches({ a: 6, c: 6 });
  expect(pool.starts).toHaveLength(12 + 6 + 4 + 4);
  expect(client.keptLeases).toHaveLength(1);
  expect(warnings).toEqual([]);
});

/** Such a worker is a new worker for the whole test. */
const NEW = { ttlMs: 7_200_000 };

it.each(["are killed", "close"])("moves nothing to new workers that %s, not even a free partition", async (end) => {
  const { client, service, connect, pool } = await startAlone();
  const second = connect();
  void pool.join("b", second, TWELVE);
  await pool.reaches({ a: 6, b: 6 });
  for (const own of ["x", "y", "z"]) {
    const { api, endpoint } = await startApi({}, service);
    const newWorker = connect({ endpoints: [endpoint] });
    void pool.join(own, newWorker, [...TWELVE, own], NEW).catch(() => {});
    await eventually(() => pool.running.has(own), "it runs the partition that only it lists");
    if (end === "are killed") await api.close();
    await newWorker.close(end === "close" ? {} : { timeoutMs: 1 });
  }
  expect((await client.leases()).leases).toHaveLength(end === "close" ? 2 : 5);
  await second.close();
  await pool.reaches({ a: 12 });
  expect(pool.starts).toHaveLength(12 + 6 + 3 + 6);
});

it.each(["closes", "loses its lease"])("lets new workers take over at once when the last owner %s", async (end) => {
  const [{ client, connect }, pool] = [await start(), new WorkerPool()];
  const first = new WorkerPool();
  void first.join("a", client, TWELVE, NEW);
  await first.reaches({ a: 12 });
  for (const own of ["b", "c"]) void pool.join(own, connect(), [...TWELVE, own], NEW);
  await pool.reaches({ b: 1, c: 1 });
  if (end !== "closes") await client.revokeLease(client.keptLeases[0] as string);
  await client.close();
  await expect.poll(() => pool.running.size).toBe(14);
});

it("says again that it has stayed if the cluster refuses that write", async () => {
  const { service, connect, pool } = await startAlone();
  const write = service.write.bind(service);
  let refusals = 2;
  vi.spyOn(service, "write").mockImplementation((command, done) => {
    if (Buffer.from(command).includes("stayed") && refusals-- > 0) done(new SynodError("SYNOD_ERR_QUOTA"));
    else write(command, done);
  });
  void pool.join("b", connect(), TWELVE);
  await pool.reaches({ a: 6, b: 6 });
});

it("hands over each partition of a closing worker as it drains", async () => {
  const { client, connect, pool, call, warnings } = await startAlone();
  const other = connect();
  void pool.join("b", other, TWELVE);
  await pool.reaches({ a: 6, b: 6 });
  const [slow, finish] = [pool.held("p0"), pool.delayDrain("p0")];
  const closed = client.close();
  await pool.reaches({ b: 11 });
  expect(slow.state).toBe("draining");
  await slow.client.put("offset", "7");
  expect(await Promise.race([call, closed, "open"])).toBe("open");
  finish();
  await Promise.all([call, closed, pool.reaches({ b: 12 })]);
  expect(pool.held("p0").token).toBeGreaterThan(slow.token);
  await expect(other.fenced(slow.guard).put("offset", "8")).rejects.toMatchObject({ code: "SYNOD_ERR_LOCK_LOST" });
  expect((await other.leases()).leases).toHaveLength(1);
  expect(warnings).toEqual([]);
});

it("takes a partition back if its next owner leaves during the drain", async () => {
  const { connect, pool } = await startAlone();
  const [other, finish] = [connect(), pool.delayDrain("p9")];
  void pool.join("b", other, TWELVE);
  await pool.reaches({ a: 6, b: 5 });
  await other.close();
  await pool.reaches({ a: 11 });
  finish();
  await pool.reaches({ a: 12 });
});

it("serves different lists, and keeps a spare worker idle until it is needed", async () => {
  const { client, connect, pool } = await startAlone(["old", "both"]);
  void pool.join("b", connect(), ["both", "new", "newer"]);
  await pool.reaches({ a: 2, b: 2 });
  await client.close();
  await pool.reaches({ b: 3 });
  const third = connect();
  void pool.join("c", third, ["both"]);
  await pool.reaches({ b: 2, c: 1 });
  void pool.join("d", connect(), ["both"]);
  await eventually(async () => (await third.leases()).leases.length === 3, "the spare worker has a lease");
  await third.close();
  await pool.reaches({ b: 2, d: 1 });
});

it("keeps odd names, namespaces and plain locks apart", async () => {
  const odd = ["a", "a/b", "a%2Fb", "/", "x/~synod-worker/y", "__proto__", "é\n", "1"];
  const { client, connect, pool } = await startAlone(odd);
  void pool.join("b", connect(), odd);
  const neighbors = new WorkerPool();
  void neighbors.join("c", client.namespace("mail/"), odd);
  await Promise.all([pool.reaches({ a: 4, b: 4 }), neighbors.reaches({ c: 8 })]);
  expect(pool.starts).toHaveLength(8 + 4);
  for (const name of ["mail", "mail/a", "mail/1"]) await client.withLock(name, () => {}, { waitMs: 0 });
});

it.each(["returns", "throws"])("warns of a function that %s, and runs it again after growing pauses", async (end) => {
  const { client, warnings } = await start();
  const [times, cause] = [[] as number[], new Error("Bad message.")];
  let healthyRuns = 0;
  void client.sharePartitions("mail", ["bad", "good"], async ({ partition, signal }) => {
    if (partition === "good") healthyRuns += 1;
    if (partition === "good" || times.push(performance.now()) === 3) await untilAborted(signal);
    else if (end === "throws") throw cause;
  });
  await eventually(() => times.length === 3, "the third run");
  expect(Math.max(...times) - Math.min(...times)).toBeGreaterThan(295);
  const warning = { code: "SYNOD_ERR_PARTITION_STOPPED", ...(end === "throws" && { cause }) };
  expect(warnings).toMatchObject([warning, warning]);
  expect(healthyRuns).toBe(1);
});

it("promises no new start for a function that throws while it drains", async () => {
  const { client, warnings } = await start();
  const stop = new AbortController();
  const fail = (): never => {
    stop.abort();
    throw new Error("No flush.");
  };
  await client.sharePartitions("mail", ["eu"], fail, { signal: stop.signal });
  expect(warnings).toMatchObject([{ message: 'The partition "eu" of "mail" has failed while it drained. No flush.' }]);
});

it("rejoins after a lost lease, and a function that runs on blocks only its partition", async () => {
  const { client, pool, warnings } = await startAlone();
  const [stale, finish] = [pool.held("p0"), pool.delayDrain("p0")];
  await client.revokeLease(client.keptLeases[0] as string);
  await untilAborted(stale.signal);
  expect(stale.state).toBe("lost");
  await eventually(() => pool.starts.length === 12 + 11, "the others run again");
  await expect(stale.client.put("offset", "1")).rejects.toMatchObject({ code: "SYNOD_ERR_LOCK_LOST" });
  finish();
  await pool.reaches({ a: 12 });
  expect(warnings.map(({ code }) => code)).not.toContain("SYNOD_ERR_PARTITION_STOPPED");
});

it("takes a partition again after somebody has deleted its key", async () => {
  const { client, pool } = await startAlone();
  await client.delete(pool.held("p3").guard.key);
  await expect.poll(() => pool.starts.slice(12)).toEqual(["p3"]);
});

it("catches up with a join that was compacted while it was cut off", async () => {
  const { api, service, port, connect, pool } = await startAlone();
  const other = connect({ endpoints: [(await startApi({}, service)).endpoint] });
  await api.close();
  void pool.join("b", other, [...TWELVE, "x", "y"]);
  await pool.reaches({ a: 12, b: 2 });
  await other.compact((await other.put("later", "")).revision);
  await startApi({}, service, port);
  await pool.reaches({ a: 7, b: 7 });
  expect(pool.starts).toHaveLength(12 + 7);
});

it("starts again in another cluster", async () => {
  const [{ api, port, connect }, pool] = [await start(), new WorkerPool()];
  // This clock shortens the search for the old cluster.
  const clock = { ...systemClock, nowMs: () => systemClock.nowMs() * 10 };
  void pool.join("a", connect({ clock, timeoutMs: 600_000 }), TWELVE);
  await pool.reaches({ a: 12 });
  await api.close();
  await startApi({}, Object.assign(new FakeService(), { cluster: "b".repeat(32) }), port);
  await eventually(() => pool.starts.length === 24, "all run again");
  await pool.held("p0").client.put("offset", "1");
});

it("rejects and leaves the group if a quota keeps it from watching the others", async () => {
  const { client, service } = await start();
  vi.spyOn(service, "watch").mockImplementation(() => {
    throw new SynodError("SYNOD_ERR_QUOTA");
  });
  await expect(new WorkerPool().join("a", client, TWELVE)).rejects.toMatchObject({ code: "SYNOD_ERR_QUOTA" });
  expect((await client.leases()).leases).toEqual([]);
});

it("refuses a bad list", async () => {
  const { client } = await start();
  for (const list of [[], [""], [1], "abc", 12, ["x".repeat(201)], namesUpTo(1_025)]) {
    const call = client.sharePartitions("mail", list as string[], () => {});
    await expect(call).rejects.toMatchObject({ code: "SYNOD_ERR_BAD_REQUEST" });
  }
});
