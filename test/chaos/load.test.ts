import { readFileSync, rmSync } from "node:fs";
import { setImmediate } from "node:timers/promises";
import { expect, it } from "vitest";
import { linearizability } from "../../src/chaos/checks.ts";
import { Load } from "../../src/chaos/load.ts";
import type { Send } from "../../src/chaos/operations.ts";
import type { Operation, Outcome, Request } from "../../src/simulation/linearizability/operation.ts";
import { SeededRandom } from "../../src/simulation/scenario/seeded-random.ts";
import { AtomicStore } from "../simulation/linearizability/simulated-history.ts";
import { judge } from "../harness/judge.ts";

const BUGS = ["stale read", "lost write", "applied twice", "unchecked cas", "failure that took effect"] as const;

/** A store in memory that loses some answers. Its bug is rare, so that it is not easy to detect. */
function storeWith(bug?: (typeof BUGS)[number]): Send {
  const [store, random] = [new AtomicStore(), new SeededRandom(4)];
  const late: Request[] = [];
  const oldReads = new Map<string, Outcome>();
  const execute = (request: Request): Outcome => {
    const wrong = random.chance(0.03) ? bug : undefined;
    if (wrong === "stale read" && request.op === "read") return oldReads.get(request.key) ?? store.apply(request);
    if (wrong === "lost write" && request.op === "write")
      return { outcome: "ok", result: { is: "written", revision: store.revision + 1 } };
    if (wrong === "applied twice") late.push(request);
    if (wrong === "unchecked cas" && request.op === "cas")
      return store.apply({ op: "write", key: request.key, value: request.value });
    const outcome = store.apply(request);
    if (request.op === "read" && random.chance(0.1)) oldReads.set(request.key, outcome);
    return wrong === "failure that took effect" ? { outcome: "fail", code: "SYNOD_ERR_NO_LEADER" } : outcome;
  };
  return async (request) => {
    await setImmediate();
    if (random.chance(0.05)) for (const delayed of late.splice(0, 1)) store.apply(delayed);
    if (request.op === "read" || !random.chance(0.03)) return execute(request);
    // A write without an answer takes effect now, later or never.
    random.pick([() => execute(request), () => late.push(request), () => {}])();
    return { outcome: "unknown", code: "lost" };
  };
}

/** Eight clients send 3,200 requests. After half of them, a new epoch begins. */
async function historyOf(send: Send): Promise<readonly Operation[]> {
  const load = new Load({ random: new SeededRandom(1), restMs: 0 });
  const work = () => Promise.all(Array.from({ length: 8 }, (_, number) => load.work(number, send, 200)));
  await work();
  load.beginEpoch();
  await work();
  await load.readKeys([send]);
  return load.operations;
}

it("a sound store passes, with every kind of request and answer", async () => {
  const operations = await historyOf(storeWith());
  expect(judge("sound", operations).codes["unknown lost"]).toBeGreaterThan(20);
  const kinds = new Set(operations.flatMap((it) => (it.outcome === "ok" ? `${it.op} ${it.result.is}` : [])));
  expect([...kinds].sort().join()).toBe(
    "cad refused,cad written,cas refused,cas written,delete absent,delete written,read absent,read value,write written",
  );
  const keysOf = (some: readonly Operation[]): Set<string> => new Set(some.map(({ key }) => key));
  const old = keysOf(operations.slice(0, 1_600));
  expect([old.size, keysOf(operations.slice(-10)).size]).toEqual([5, 10]);
  const later = operations.slice(1_600, -10).filter(({ key }) => old.has(key));
  expect(new Set(later.map(({ op }) => op))).toEqual(new Set(["read"]));
});

it.concurrent.each(BUGS)("the load catches a store with the bug: %s", async (bug) => {
  expect(linearizability(await historyOf(storeWith(bug))).violations).toBeGreaterThan(0);
});

it.each([
  ["a violation", () => historyOf(storeWith("lost write")), /"linearizable" failed.*\n\{"op":/s],
  ["no write", async () => [], /No write was acknowledged/],
])("a history with %s fails its test, and is saved", async (_what, record, complaint) => {
  const history = record();
  const message = await history.then((all) => judge("judged", all)).then(() => "passed", String);
  expect(message).toMatch(complaint);
  const path = message.split("History: ")[1] ?? "";
  const lines = readFileSync(path, "utf8").split("\n").slice(0, -1);
  rmSync(path);
  expect(lines.map((line) => JSON.parse(line) as unknown)).toEqual(await history);
});

it("a running load passes if a read has seen a write that still awaits its answer", async () => {
  const [load, store, answer] = [new Load(), new AtomicStore(), Promise.withResolvers<void>()];
  const answerLate: Send = (request) => {
    const outcome = store.apply(request);
    return answer.promise.then(() => outcome);
  };
  const writing = load.record(0, answerLate, { op: "write", key: "k", value: "v" });
  await load.record(1, async (request) => store.apply(request), { op: "read", key: "k" });
  expect(linearizability(load.operations).violations).toBe(1);
  expect(linearizability([...load.operations, ...load.underWay]).violations).toBe(0);
  answer.resolve();
  await writing;
  expect(load.underWay.size).toBe(0);
});

it("the load reports the error of a client when it stops", async () => {
  const load = new Load();
  load.add((number) => load.work(number, () => Promise.reject(new Error("no revision"))));
  await expect(load.stop()).rejects.toThrow("no revision");
});
