import { expect, test } from "vitest";
import { simulate } from "../../../src/replica/simulate/index.ts";
import { within } from "../../../src/replica/simulate/surroundings.ts";
import { failureOf } from "./bank.ts";
import { MISTAKES, search } from "./mistakes.ts";

test.each(Object.entries(MISTAKES))("simulate names %s, and its seed repeats the story", async (_, mistake) => {
  const { code, message, details } = await failureOf(search(mistake, 1));
  expect(code).toBe("SYNOD_ERR_SIMULATION");
  expect(message).toMatch(mistake.says);
  expect(message.split("\n").length).toBeLessThan(20);
  const seed = details?.["seed"] as number;
  expect(message).toContain(`{ seed: ${seed} }`);

  const again = await failureOf(search(mistake, seed));
  expect(again.message).toBe(message);
});

test.each([
  "structuredClone(s.record)",
  "Object.freeze(s.record)",
  "s.list[s.list.indexOf(1)] = 2",
  "s.list.reduce(Math.max)",
  "Object.keys(s.typo)",
  "'a' in s.typo",
  "s.record.count + 1n",
  "s.record.count.a = 1",
  "Object.freeze([]).push(1)",
  "Object.freeze([0])[0] = 1",
  "const a = 1; a = 2",
  "Map.prototype.has.call(s)",
  "new Date(s.typo).toISOString()",
  "Array(-1)",
  "(function again() { again() })()",
])("simulate calls this a crash: %s", async (text) => {
  const apply = Function("s", `"use strict"; ${text}`) as (state: unknown, command: number) => void;
  const machine = { initial: { record: { count: 0 }, list: [] }, apply };
  await expect(simulate(machine, { commands: [0], seed: 1, runs: 1 })).rejects.toThrow("apply crashed");
});

test("a date keeps its constructor under a simulated clock", () => {
  const isDate = (): boolean => new Date(0).constructor === Date;
  expect([within({ nowMs: 0, seed: 0 }, isDate), isDate()]).toEqual([true, true]);
});
