import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { afterEach, expect, test, vi } from "vitest";
import { SynodError } from "../../../src/base/errors/synod-error.ts";
import { Member } from "../../../src/engine/member/member.ts";
import { UserState } from "../../../src/replica/adapter.ts";
import { defineMachine } from "../../../src/replica/index.ts";
import { simulate } from "../../../src/replica/simulate/index.ts";
import { bank, checkAndTransfer, commands, failureOf, invariant, noting } from "./bank.ts";
import { MISTAKES, search } from "./mistakes.ts";

afterEach(() => void vi.restoreAllMocks());

test.each(Object.entries(MISTAKES))("simulate finds %s within ten seconds of CPU", async (_, mistake) => {
  for (const seed of [100, 2_000, 30_000, 400_000, 2 ** 32 - 1]) {
    const before = process.cpuUsage();
    expect((await failureOf(search(mistake, seed))).message).toMatch(mistake.says);
    const { user, system } = process.cpuUsage(before);
    expect((user + system) / 1_000).toBeLessThan(10_000);
  }
});

test("the bank passes many seeds", async () => {
  const report = await simulate(bank, { commands: [commands, checkAndTransfer], invariant, seed: 20_000, runs: 50 });
  expect(Math.min(...Object.values(report))).toBeGreaterThan(50);
});

test("a machine passes that uses its context, a later version, its own snapshots and all kinds of data", async () => {
  type Job = { at: Date; body: Uint8Array; rank: number };
  const queue = defineMachine({
    version: 3,
    initial: { jobs: [] as Job[], ranks: new Set<number>() },
    apply(state, command: { type: "add"; bytes: number } | { type: "take" }, { timeMs, logTimeMs, random }) {
      const rank = logTimeMs + random() + random();
      if (command.type === "add") state.jobs.push({ at: new Date(timeMs), body: new Uint8Array(command.bytes), rank });
      const taken = command.type === "take" ? state.jobs.shift() : undefined;
      state.ranks = new Set(state.jobs.map((job) => job.rank));
      return taken ?? state;
    },
    queries: { ageMs: ({ jobs }) => Date.now() - Number(jobs[0]?.at) },
    snapshots: {
      save: ({ jobs }) => jobs,
      restore: (jobs: Job[]) => ({ jobs, ranks: new Set(jobs.map(({ rank }) => rank)) }),
    },
  });
  await simulate(queue, {
    commands: [{ type: "take" }, ({ integer }) => ({ type: "add", bytes: integer(0, 99) })],
    seed: 1,
    runs: 20,
  });
});

test("a machine passes that measures itself, or caches what depends only on the command", async () => {
  const [times, squares] = [[] as number[], new Map<number, number>()];
  const machine = noting((_, { amount }) => {
    times.push(Date.now());
    return squares.get(amount) ?? squares.set(amount, amount ** 2).get(amount);
  });
  await simulate(machine, { commands, invariant, seed: 1 });
});

test("a large state with large commands passes", async () => {
  const files = defineMachine({
    initial: new Map(Array.from({ length: 5_000 }, (_, index) => [index, "small"])),
    apply: (state, [key, text]: [number, string]) => void state.set(key, text),
  });
  await simulate(files, { commands: ({ integer }) => [integer(0, 9), "x".repeat(500_000)], seed: 1 });
});

test("an endless routine ends with the run", async () => {
  await simulate(bank, {
    seed: 1,
    runs: 1,
    async commands(client) {
      for (;;) await Promise.allSettled([client.execute(commands(client)), client.sleep(100)]);
    },
  });
});

test("simulate finds a routine that repeats a command whose outcome is unknown", async () => {
  const orders = defineMachine({ initial: [] as number[], apply: (state, id: number) => void state.push(id) });
  const simulation = simulate(orders, {
    seed: 1,
    runs: 50,
    async commands({ execute, random }) {
      const id = random();
      await execute(id).catch((error: SynodError) => error.outcomeUnknown && execute(id));
    },
    invariant: (state) => new Set(state).size === state.length,
  });
  expect((await failureOf(simulation)).message).toMatch(/The invariant returned false/);
});

test("simulate finds an engine that serves stale queries", async () => {
  vi.spyOn(Member.prototype, "read").mockImplementation((answer) => answer(null));
  const { message } = await failureOf(simulate(bank, { commands, seed: 1 }));
  expect(message).toMatch(/a query saw a stale state\n.*a bug in synod/);
});

test("simulate finds an engine that applies a command twice", async () => {
  const state = UserState.prototype as unknown as { earlierResult(): null; remember(result: unknown): unknown };
  vi.spyOn(state, "earlierResult").mockReturnValue(null);
  vi.spyOn(state, "remember").mockImplementation((result) => result);
  const { message } = await failureOf(simulate(bank, { commands, seed: 1, runs: 50 }));
  expect(message).toMatch(/a command was applied twice\n.*a bug in synod/);
});

test("simulate runs in node:test with mocked timers, without permission to write files, and lets the process end", async () => {
  const script = `
    import { test } from "node:test";
    test(async ({ mock }) => {
      mock.timers.enable();
      const { simulate } = await import("../../../src/replica/simulate/index.ts");
      const { bank, commands } = await import("./bank.ts");
      console.log("applied", (await simulate(bank, { commands, seed: 1, runs: 1 })).applied);
    });`;
  const flags = ["--permission", "--allow-fs-read=*", "--input-type=module", "-e", script];
  const { stdout } = await promisify(execFile)(process.execPath, flags, { cwd: import.meta.dirname });
  expect(stdout).toContain(`applied ${(await simulate(bank, { commands, seed: 1, runs: 1 })).applied}\n`);
});
