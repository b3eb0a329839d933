import { readFile } from "node:fs/promises";
import { afterEach, expect, expectTypeOf, test, vi } from "vitest";
import { bound } from "../../../src/base/codec/bound.ts";
import { simulate } from "../../../src/replica/simulate/index.ts";
import { drawPlan } from "../../../src/simulation/simulator/plan.ts";
import {
  type Bank,
  bank,
  checkAndTransfer,
  type Client,
  commands,
  failureOf,
  invariant,
  move,
  noting,
} from "./bank.ts";

const ONCE = { commands, seed: 1, runs: 1 };

afterEach(() => void vi.useRealTimers());

test("two simulations at once, under fake timers, repeat a lone one", async () => {
  const options = { ...ONCE, commands: [commands, checkAndTransfer], invariant };
  const alone = await simulate(bank, options);
  expect(Object.entries(alone).filter(([, count]) => count === 0)).toEqual([]);
  vi.useFakeTimers({ toFake: ["setTimeout", "setImmediate", "queueMicrotask", "Date", "performance", "hrtime"] });
  expect(await Promise.all([simulate(bank, options), simulate(bank, options)])).toEqual([alone, alone]);
});

test("other code never sees a replaced global or a tiny bound", async () => {
  const seed = 20_002;
  expect(drawPlan(seed, { latencyProfile: "fast", livenessFault: "none" }).tinyBounds).toBe(true);
  const bounds = Array.from({ length: 20 }, (_, index) => bound(`probe${index}`, 1_000));
  const globals = (): unknown[] => [
    Date,
    Math.random,
    performance.now,
    crypto.randomUUID,
    ...bounds.map(({ value }) => value),
  ];
  const [before, seen] = [globals(), new Set<unknown>()];
  const look = (): void => globals().forEach((each) => seen.add(each));
  await simulate(bank, { seed, runs: 1, commands: (client) => checkAndTransfer(client).finally(look) });
  expect(seen).toEqual(new Set(before));
  await failureOf(
    simulate(
      noting(() => Date.now()),
      ONCE,
    ),
  );
  expect(globals()).toEqual(before);
});

test("the seed also decides Math.random() in commands", async () => {
  const options = { ...ONCE, invariant, commands: () => ({ from: "ada", to: "bob", amount: Math.random() * 100 }) };
  const story = async (): Promise<string> => (await failureOf(simulate({ ...bank, apply: move }, options))).message;
  expect(await story()).toBe(await story());
});

test.each<[string, object, RegExp]>([
  ["no commands", { commands: undefined }, /options\.commands.* must be a function/],
  ["an empty list", { commands: [] }, /options\.commands.* not empty/],
  ["a misspelled option", { invarient: invariant }, /invarient/],
  ["a fraction as a seed", { seed: 0.5 }, /options\.seed/],
  ["no runs", { runs: 0 }, /options\.runs/],
  ["an invariant that is no function", { invariant: true }, /options\.invariant/],
  ["an async invariant", { invariant: () => Promise.reject(new Error()) }, /options\.invariant.* synchronous/],
  ["a routine that awaits a timer", { commands: () => new Promise((done) => setTimeout(done, 1_000)) }, /real I\/O/],
  [
    "a routine that reads a file later",
    { commands: (client: Client) => client.query.total().then(() => readFile(import.meta.filename)) },
    /real I\/O/,
  ],
])("simulate refuses %s", async (_, options, message) => {
  const error = await failureOf(simulate(bank, { ...ONCE, ...options }));
  expect([error.code, error.message]).toEqual(["SYNOD_ERR_BAD_REQUEST", expect.stringMatching(message)]);
});

test.each<[string, object, RegExp]>([
  ["a wrong initial state", { invariant: () => false }, /returned false.*\n.*the initial state/],
  [
    "an invariant that returns a text",
    { invariant: (state: Bank) => state.transfers < 2 || "many" },
    /returned 'many'/,
  ],
  ["an invariant that throws", { invariant: (state: Bank) => expect(state.transfers).toBe(0) }, /threw 'expected 1 to/],
  [
    "a routine that throws",
    { commands: async ({ query }: Client) => expect(await query.total()).toBe(0) },
    /routine of client \d+ threw 'expected 300/,
  ],
  ["a command that is no plain data", { commands: () => ({ from: Symbol() }) }, /command\.from is not plain data/],
  ["a run without commands", { commands: async () => {} }, /No command was executed/],
  ["a run that rejects all commands", { commands: [{ amount: 1 }] }, /No command changed.*too little money/s],
])("simulate fails for %s", async (_, options, message) => {
  const error = await failureOf(simulate(bank, { ...ONCE, ...options }));
  expect([error.code, error.message]).toEqual(["SYNOD_ERR_SIMULATION", expect.stringMatching(message)]);
});

test("types flow from the machine to the options", () => {
  void (() => [
    simulate(bank, {
      commands: async ({ query }) => expectTypeOf(await query.balance("ada")).toBeNumber(),
      invariant: (state) => void expectTypeOf(state).toEqualTypeOf<Bank>(),
    }),
    // @ts-expect-error This is no transfer.
    simulate(bank, { commands: () => ({ amount: "1" }) }),
  ]);
});
