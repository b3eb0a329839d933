import { describe, expect, it } from "vitest";
import { SynodError } from "../../src/base/errors/synod-error.ts";
import { defineMachine, type Machine } from "../../src/replica/machine.ts";
import { encode } from "../../src/replica/state/encoding.ts";
import { counter, OneLog } from "./one-log.ts";

type Fields = Record<string, unknown>;
const throwing = (value: unknown) => (): never => {
  throw value;
};
const twice = (value: object): object[] => [value, value];
const overflow = (): number => 1 + overflow();
const cycle: Fields = {};
cycle["self"] = cycle;
const NOT_PLAIN = [
  () => {},
  Symbol(),
  new URL("a:b"),
  new (class extends Map {})(),
  new (class WithField extends Date {
    zone = "Europe/Berlin";
  })(),
  new (class WithMethod extends Date {
    override getHours(): number {
      return 0;
    }
  })(),
  new Int8Array(),
  new Set([{}]),
  cycle,
];

describe("a mistake", () => {
  it.each<[string, (state: Fields) => unknown]>([
    ["no funds", throwing(new Error("no funds"))],
    ["null", throwing(null)],
    ["cannot be printed", throwing(Object.create(null))],
    ["xxx", throwing("x".repeat(2e6))],
    ['{"reason":"full"}', throwing({ reason: "full" })],
    ["type Generator", function* () {}],
    ["call stack", overflow],
    ["synchronous", () => Promise.reject(new Error("late"))],
    ["state and state.self are the same object", (state) => void (state["self"] = state)],
    ["takes more than", () => new Uint8Array(2 ** 20)],
    [
      "A getter changed",
      (state) =>
        void (state["late"] = {
          get it() {
            return delete state["list"];
          },
        }),
    ],
    ["Object.freeze", Object.freeze],
    ["holes", (state) => ((state["list"] as number[])[1e9] = 1)],
    ["holes", (state) => void (state["new"] = Object.assign([], { 200_000: 1 }))],
    ["holes", () => Object.assign([], { 200_000: 1 })],
    ...NOT_PLAIN.flatMap((value): [string, (state: Fields) => unknown][] => [
      ["state.bad.0", (state) => void (state["bad"] = [value])],
      ["result.0", () => [value]],
    ]),
  ])("in apply rejects the command, and keeps the state: %s", async (message, mistake) => {
    const initial = { count: 0, list: [] };
    const log = new OneLog({ initial, apply: (state: Fields) => ((state["count"] = 1), mistake(state)) });
    await expect(log.calls.execute(0)).rejects.toMatchObject({
      code: "SYNOD_ERR_REJECTED",
      message: expect.stringContaining(message),
    });
    expect(log.restored().read((state) => state)).toEqual(initial);
  });

  it("in a command never reaches the log", async () => {
    const log = new OneLog(counter);
    for (const command of [...NOT_PLAIN, "x".repeat(2 ** 20)])
      await expect(log.calls.execute(command)).rejects.toMatchObject({ code: "SYNOD_ERR_BAD_DATA" });
    expect(log.commands).toEqual([]);
  });

  it("is never the shape of a result", async () => {
    const apply = ({ messages }: { messages: number[] }): unknown => ({ messages: messages.slice(1) });
    const { calls, state } = new OneLog({ initial: { messages: [1, 2] }, apply });
    expect([await calls.execute(0), state.read((all) => all)]).toEqual([{ messages: [2] }, { messages: [1, 2] }]);
  });

  it.each<object>([
    { initial: 0 },
    { initial: [cycle] },
    { initial: twice({}) },
    { async apply() {} },
    { *apply() {} },
    { queries: { async count() {} } },
    { version: 0 },
    { snapshots: { save: () => [] } },
    { querys: {} },
  ])("in a definition is refused: %o", (fields) => {
    expect(() => defineMachine({ ...counter, ...fields })).toThrow(SynodError);
  });
});

it("announces only real changes, so that a listener can ask for work without waking itself", async () => {
  const initial = { jobs: [], isIdle: true, at: new Date(0), bytes: new Uint8Array(1) };
  const edits: [changes: number, edit: (state: typeof initial) => unknown][] = [
    [0, (state) => state.jobs.shift()],
    [0, (state) => [state.jobs.splice(0, 5), state.jobs.reverse(), Object.assign(state, { ...state })]],
    [0, (state) => (state.isIdle = true)],
    [0, (state) => [state.at, state.bytes]],
    [1, (state) => (state.isIdle = false)],
    [1, (state) => state.at.setTime(1)],
    [1, (state) => state.bytes.fill(1)],
  ];
  for (const [changes, apply] of edits) {
    const log = new OneLog({ initial, apply });
    await log.calls.execute(0);
    // The initial state is a change too.
    expect(log.changes, String(apply)).toBe(1 + changes);
  }
});

describe("the checksum", () => {
  it("ignores the words of errors, and a later initial state", async () => {
    const log = new OneLog({ ...counter, apply: throwing(Object.assign(new RangeError("old"), { code: "POOR" })) });
    await expect(log.calls.execute(1)).rejects.toMatchObject({ details: { name: "RangeError", code: "POOR" } });
    log.passTime(1_000);
    const later = log.replayed({ initial: { count: 7 }, apply: throwing("new".repeat(100)) });
    expect([later.checksum, later.memory]).toEqual([log.state.checksum, log.state.memory]);
  });

  it("covers results at once, and the whole state a second later", async () => {
    const log = new OneLog(counter);
    await log.calls.execute(1);
    expect(log.replayed({ ...counter, apply: () => 2 }).checksum).not.toBe(log.state.checksum);
    const lazy = { ...counter, apply: () => 1 };
    expect([log.replayed(lazy).checksum, log.restored().nextDeadlineMs()]).toEqual([log.state.checksum, 1_000]);
    log.passTime(1_000);
    expect(log.replayed(lazy).checksum).not.toBe(log.state.checksum);
    expect(log.state.nextDeadlineMs()).toBe(Infinity);
  });

  it("stays the same with time and random numbers from the log", async () => {
    const machine: Machine = { initial: {}, apply: (_, __, { timeMs, random }) => [timeMs, random(), random()] };
    const log = new OneLog(machine);
    const [timeMs, ...draws] = (await log.calls.execute(0)) as number[];
    expect(timeMs).toBe(log.clock.wallMs());
    expect(new Set(draws.filter((draw) => draw >= 0 && draw < 1)).size).toBe(2);
    expect(log.replayed(machine).checksum).toBe(log.state.checksum);
  });
});

describe("a snapshot", () => {
  const texts: Machine<string[], number> = { initial: [], apply: (state, length) => state.push("x".repeat(length)) };
  function* failing(): Generator<string> {
    yield "first";
    throw new Error("broken");
  }

  it.each([
    ["the built-in format", {}, []],
    ["the user's format", { snapshots: { save: (state: string[]) => state, restore: (parts: string[]) => parts } }, []],
    ["a format that fails", { snapshots: { save: failing, restore: () => [] } }, ["SYNOD_ERR_CALLBACK"]],
  ])("in %s has large values, and no later changes", async (_, fields, warnings) => {
    const log = new OneLog({ ...texts, ...fields });
    for (const length of [3e6, 1]) await log.calls.execute(length);
    const [snapshot, { memory }] = [log.state.snapshot(), log.state];
    await log.calls.execute(2);
    const restored = log.restored(snapshot);
    expect(restored.read((state) => (state as string[]).map(({ length }) => length))).toEqual([3e6, 1]);
    expect([restored.memory, restored.started, log.warnings]).toEqual([memory, true, warnings]);
  });
});

it("restores the saved tree, even if snapshots.restore uses one object for equal values", () => {
  const snapshots = { save: () => [], restore: () => twice([]) };
  const restored = new OneLog({ initial: [[], []], apply() {}, snapshots }).restored();
  expect(restored.read((state) => ((state as number[][])[0]?.push(1), state))).toEqual([[1], []]);
});

it("keeps the state when another member's initial state comes late", async () => {
  const log = new OneLog(counter);
  await log.calls.execute(5);
  log.append(log.commands[0] as Uint8Array);
  expect(await log.calls.execute(0)).toBe(5);
});

it("keeps log time running after the comparison, because the user's state may hold deadlines", async () => {
  const log = new OneLog(counter);
  await log.calls.execute(1);
  log.passTime(1_000);
  expect([log.state.nextDeadlineMs(), log.state.hasDeadlines]).toEqual([Infinity, true]);
});

it("compares the whole state although commands keep coming", async () => {
  const log = new OneLog(counter);
  for (const ms of [500, 500]) {
    await log.calls.execute(1);
    log.passTime(ms);
  }
  expect(log.state.nextDeadlineMs()).toBe(Infinity);
});

it("restores a state that ends at the edge of a snapshot's record, and announces it", () => {
  const initial = ["x".repeat(256 * 1024 - encode([""], "state").length)];
  const log = new OneLog({ initial, apply() {} });
  expect([log.restored().read((state) => state), log.changes]).toEqual([initial, 1]);
});
