import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it, onTestFailed } from "vitest";
import { freePorts } from "../harness/free-ports.ts";
import { packReplica } from "../../tools/replica-package/build.ts";
import { Program, Scratch } from "../harness/program.ts";
import { run } from "../../tools/programs.ts";
import { BLOCKS } from "../docs/snippets/blocks.ts";
import { type Balances, checkBank, type Operation, type Outcome, type Transfer } from "./bank-history.ts";

const blocks = BLOCKS.filter(({ page }) => page === "docs/tutorials/bank.md");
const [, install = "", source = "", ...steps] = blocks.map(({ code }) => code);
const scratch = new Scratch();
const cwd = scratch.directory();

beforeAll(async () => {
  await run("bash", ["-c", `TARBALL=${await packReplica(scratch.directory())}; ${install}`], { cwd });
  writeFileSync(join(cwd, "bank.mts"), source);
});
afterAll(() => scratch.clean());

it("the bank takes 30 lines, and the tutorial's commands print what it says", async () => {
  expect(source.trim().split("\n").length).toBeLessThanOrEqual(30);
  const ports = await freePorts(6);
  let started = 0;
  const script = steps
    .map(
      (step) =>
        `${step}\nuntil [ $(grep -c 'is ready' out) = ${(started += step.split("bank.mts").length - 1)} ]; do sleep 0.1; done`,
    )
    .join("\n")
    .replaceAll(/\b(750|800)([123])\b/g, (_, base, index) => String(ports[index - (base === "750" ? 1 : -2)]));
  const shell = new Program(["bash", "-c", `trap 'kill $(jobs -p)' EXIT; exec >>out\n${script}`], {}, cwd);
  scratch.onClean(() => (shell.child.kill(), shell.ended));
  await shell.ended;
  const expected = blocks
    .filter(({ below }) => below.startsWith("This prints"))
    .flatMap(({ below }) => [...below.matchAll(/`(.+?)`/g)])
    .map(([, text = ""]) => expect.stringContaining(text));
  expect(readFileSync(join(cwd, "out"), "utf8").match(/^\{.+/gm) ?? [], shell.output).toEqual(expected);
});

it.each(["SIGINT", "SIGTERM", "SIGHUP", "SIGUSR2"] as const)(
  "the bank saves its state although %s comes twice, so a new fee spares earlier transfers",
  async (signal) => {
    const [[port, peerPort], directory] = [await freePorts(2), scratch.directory()];
    const env = { NAME: "a", PORT: String(port), PEERS: `a=127.0.0.1:${peerPort}`, KEY: "c4".repeat(32) };
    const url = `http://127.0.0.1:${port}`;
    const start = async (code: string): Promise<Program> => {
      const file = join(cwd, `${signal}.mts`);
      writeFileSync(file, code);
      const bank = new Program([process.execPath, file], env, directory);
      scratch.onClean(() => (bank.child.kill("SIGKILL"), bank.ended));
      await bank.says(/is ready/);
      return bank;
    };
    // The bank sends the second signal itself, so that it always arrives after the first and before the snapshot.
    const repeat = `process.once("${signal}", () => setImmediate(() => process.kill(process.pid, "${signal}")));`;
    const bank = await start(repeat + source);
    await fetch(url, { method: "POST", body: JSON.stringify({ from: "ada", to: "bob", amount: 30 }) });
    bank.child.kill(signal);
    expect(await bank.ended, bank.output).toBe(0);

    const withFee = source.replace("- amount)", "- amount - 1)");
    expect(withFee).not.toBe(source);
    await start(withFee);
    expect(await (await fetch(url)).json()).toEqual({ ada: 70, bob: 30 });
  },
);

it("three processes keep the total under kills and a lost disk, and their history is linearizable", async () => {
  const [ports, directory, all] = [await freePorts(6), scratch.directory(), [0, 1, 2]];
  const PEERS = all.map((index) => `n${index}=127.0.0.1:${ports[index + 3]}`).join();
  const banks: Program[] = [];
  onTestFailed(() => console.log(banks.map(({ output }) => output).join("\n")));
  const up: Promise<void>[] = [];
  const kill = async (index: number) => (banks[index]?.child.kill("SIGKILL"), banks[index]?.ended);
  const restart = (index: number, losesDisk = false): Promise<void> =>
    (up[index] = kill(index).then(() => {
      if (losesDisk) rmSync(join(directory, `data/n${index}`), { recursive: true });
      const env = { NAME: `n${index}`, PORT: String(ports[index]), PEERS, KEY: "c4".repeat(32) };
      return (banks[index] = new Program([process.execPath, join(cwd, "bank.mts")], env, directory)).says(/is ready/);
    }));
  scratch.onClean(() => Promise.all(all.map(kill)));
  const ask = async <T>(index: number, path: string, body?: object): Promise<T> => {
    const response = await fetch(
      `http://127.0.0.1:${ports[index]}${path}`,
      body && { method: "POST", body: JSON.stringify(body) },
    );
    return (await response.json()) as T;
  };

  const attempt = async (index: number, id: number): Promise<Outcome | null> => {
    if (id % 4 === 0) {
      const balances = await ask<Balances>(index, "/").catch(() => null);
      return balances === null || "code" in balances ? null : { is: "read", balances };
    }
    const account = (pick: number): string => ["ada", "bob", "eve"][pick % 3] ?? "";
    const transfer = { id, from: account(id), to: account(id >> 2), amount: 1 + (id % 47) };
    const answer = await ask<{ receipt?: number; code?: string }>(index, "/", transfer).catch(() => null);
    if (answer === null || answer.code === "SYNOD_ERR_OUTCOME_UNKNOWN") return { is: "unknown", transfer };
    if (answer.receipt !== undefined) return { is: "done", transfer, receipt: answer.receipt };
    return { is: answer.code === "SYNOD_ERR_REJECTED" ? "rejected" : "failed", transfer };
  };
  const history: Operation[] = [];
  const load = { runs: true, ids: 0 };
  const count = (kind: Outcome["is"]): number => history.filter(({ is }) => is === kind).length;
  const progress = (): Promise<void> => expect.poll(() => count("done")).toBeGreaterThan(count("done") + 100);

  await Promise.all(all.map((index) => restart(index)));
  const callers = [...all, ...all].map(async (index) => {
    while (load.runs) {
      await up[index];
      const startMs = performance.now();
      const outcome = await attempt(index, load.ids++);
      if (outcome !== null) history.push({ ...outcome, startMs, endMs: performance.now() });
    }
  });
  try {
    for (const index of all) await progress().then(() => restart(index));
    await progress().then(() => restart(1, true));
    await progress().then(() => Promise.all(all.map((index) => restart(index))));
    await progress();
  } finally {
    load.runs = false;
  }
  await Promise.all(callers);

  const [ledger = [], ...others] = await Promise.all(all.map((index) => ask<Transfer[]>(index, "/ledger")));
  expect(others).toEqual([ledger, ledger]);
  const totals = history.flatMap((each) =>
    each.is === "read" ? Object.values(each.balances).reduce((a, b) => a + b) : [],
  );
  expect(new Set(totals)).toEqual(new Set([100]));
  expect(Math.min(count("rejected"), count("unknown"))).toBeGreaterThan(0);
  checkBank(history, ledger);
  console.log(`${history.length} operations are linearizable. ${count("unknown")} had an unknown outcome.`);
});

it("the checker finds a stale read, a wrong rejection, a lost transfer and a doubled one", () => {
  const transfer = { id: 1, from: "ada", to: "bob", amount: 1 };
  const done = { is: "done", transfer, receipt: 1, startMs: 0, endMs: 1 } as const;
  const later = { startMs: 2, endMs: 3 };
  checkBank([done], [transfer]);
  expect(() => checkBank([done, { is: "read", balances: { ada: 100 }, ...later }], [transfer])).toThrow("No order");
  expect(() => checkBank([{ is: "rejected", transfer, ...later }], [])).toThrow("No order");
  expect(() => checkBank([done], [])).toThrow("No order");
  expect(() => checkBank([done], [transfer, transfer])).toThrow("twice");
});
