import { expect, expectTypeOf, it } from "vitest";
import { defineMachine } from "../../src/replica/index.ts";
import { recordSpans } from "../support/spans.ts";
import { counter } from "./one-log.ts";
import { plan } from "./replicas.ts";

it("applies a burst from two members exactly once, while the leader leaves", async () => {
  const all = await (await plan("a", "b", "c")).startThree(counter);
  const [leader] = all.splice("abc".indexOf(all[0].leader ?? "a"), 1);
  const [first, second] = all;
  const leaders: unknown[] = [];
  first.on("leader", (name) => leaders.push(name));
  const calls = Array.from({ length: 3_000 }, (_, index) => (index % 2 ? first : second).execute(1));
  await calls[0];
  await leader?.close();
  expect(new Set(await Promise.all(calls)).size).toBe(3_000);
  expect([await first.query.count(), await second.query.count()]).toEqual([3_000, 3_000]);
  expect(leaders.at(-1)).toMatch(/[abc]/);
  await expect(leader?.execute(1)).rejects.toMatchObject({ code: "SYNOD_ERR_CLOSED" });

  await second.close();
  await expect(first.queryWith({ timeoutMs: 50 }).count()).rejects.toMatchObject({ outcomeUnknown: false });
  expect(await first.queryWith({ consistency: "local" }).count()).toBe(3_000);
  expectTypeOf(first.execute).parameter(0).toEqualTypeOf<number>();
  expectTypeOf(first.execute).returns.toEqualTypeOf<Promise<number>>();
  expectTypeOf(first.query).toEqualTypeOf<{ readonly count: () => Promise<number> }>();
});

it("survives a throwing command, query and listener, and restarts with another initial state", async () => {
  const machine = defineMachine({
    version: 3,
    initial: [1n],
    apply: (state, text: string, { version }) => state.push(BigInt(text), BigInt(version)),
    queries: { all: (state) => state, share: (_, by: bigint) => 1n / by },
  });
  const { start } = await plan("a");
  const replica = await start(machine, "a");
  await replica.ready();
  replica.on("change", () => replica.query.share(0n));
  const warning = new Promise((resolve) => replica.on("warning", resolve));
  await expect(replica.execute("two")).rejects.toMatchObject({ code: "SYNOD_ERR_REJECTED" });
  await replica.execute("2");
  expect(await warning).toMatchObject({ code: "SYNOD_ERR_CALLBACK", cause: expect.any(RangeError) });
  await replica.close();
  await expect(start({ ...machine, name: "other" }, "a")).rejects.toMatchObject({ code: "SYNOD_ERR_OTHER_MACHINE" });
  expect(await (await start({ ...machine, initial: [] }, "a")).query.all()).toEqual([1n, 2n, 3n]);
});

it("lets the event loop turn between slow commands and between slow queries, and keeps their parameters", async () => {
  let [inThisTurn, most] = [0, 0];
  function slow(_: object, { id }: { id: number }): number {
    most = Math.max(most, ++inThisTurn);
    setImmediate(() => (inThisTurn = 0));
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 6);
    return id;
  }
  const replica = await (await plan("a")).start(defineMachine({ initial: {}, apply: slow, queries: { slow } }), "a");
  const [ids, reused] = [[...Array(20).keys()], { id: 0 }];
  const local = replica.queryWith({ consistency: "local" });
  for (const call of [replica.execute.bind(replica), replica.query.slow, local.slow]) {
    most = 0;
    expect.soft(await Promise.all(ids.map((id) => call(Object.assign(reused, { id }))))).toEqual(ids);
    expect.soft(most).toBeLessThan(6);
  }
});

it("records commands and queries as spans", async () => {
  const { tracer, under, paths } = recordSpans();
  const replica = await (await plan("a")).start(counter, "a", { tracer });
  await under("request", () => replica.execute(1).then(() => replica.query.count()));
  expect(paths()).toEqual(["request > synod.execute", "request > synod.query.count", "request"]);
});
