import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { freePorts } from "../harness/free-ports.ts";
import { Program, Scratch } from "../harness/program.ts";
import { ROOT, run } from "../../tools/programs.ts";

const FIRST = readFileSync(join(import.meta.dirname, "job-queue.js"), "utf8");
const PATIENT = { timeout: 60_000, interval: 100 };
const scratch = new Scratch();
const cwd = scratch.directory();

type Edit = readonly [before: string, after: string];
const ATTEMPTS = "job.attempts = (job.attempts ?? 0) + 1;";
const COUNT_ATTEMPTS: Edit[] = [
  ["version: 1", "version: 2"],
  ["job.deadline =", `if (context.version >= 2) ${ATTEMPTS} job.deadline =`],
];
const DROP_THE_BRANCH: Edit = ["if (context.version >= 2)", ""];
const LONGER_TIMEOUT: Edit = ["+ 1_000", "+ 1_500"];

/** Each gives another result or state for a command that is in the log by then. */
const TEN_EDITS: Edit[][] = [
  [["{ id: job.id }", "{ id: job.id, deadline: job.deadline }"]],
  [["state.done.push(", "if (!state.running.has(finish)) return {}; state.done.push("]],
  [LONGER_TIMEOUT],
  COUNT_ATTEMPTS,
  [DROP_THE_BRANCH],
  [["{ id: add }", "{ id: add, at: new Date(context.timeMs) }"]],
  [["waiting.push(job)", "waiting.unshift(job)"]],
  [["waiting.shift()", "waiting.splice(Math.floor(context.random() * state.waiting.length), 1)[0]"]],
  [["if (take) {", "if (take) { state.takes = (state.takes ?? 0) + 1;"]],
  [["has(finish)) return {}", 'has(finish)) throw new Error("Too late.")']],
];

function edited(code: string, ...edits: Edit[]): string {
  return edits.reduce((text, [before, after]) => (expect(text).toContain(before), text.replace(before, after)), code);
}

beforeAll(async () => {
  const tarball = await run("npm", ["run", "-s", "release", "pack-replica", cwd], { cwd: ROOT });
  writeFileSync(join(cwd, "package.json"), "{}");
  await run("npm", ["install", "--prefer-offline", "--no-audit", "--no-fund", tarball], { cwd });
});
afterAll(() => scratch.clean());

async function queueOf(...names: string[]) {
  const ports = await freePorts(2 * names.length);
  const portOf = (name: string, offset = 0): number => ports[2 * names.indexOf(name) + offset] as number;
  const PEERS = names.map((name) => `${name}=127.0.0.1:${portOf(name, 1)}`).join();
  const programs = new Map<string, Program>();
  const request = (name: string, command?: object) =>
    fetch(`http://127.0.0.1:${portOf(name)}`, command && { method: "POST", body: JSON.stringify(command) });
  const ask = async (name: string, command?: object) =>
    (await (await request(name, command)).json()) as { id?: number; done?: number[] };
  let added = 0;

  async function deploy(name: string, code: string): Promise<Program> {
    programs.get(name)?.child.kill();
    expect((await programs.get(name)?.ended) ?? 0).toBe(0);
    writeFileSync(join(cwd, `${name}.mjs`), code);
    const env = { NAME: name, PEERS, KEY: "5e".repeat(32), PORT: String(portOf(name)) };
    const program = new Program([process.execPath, `${name}.mjs`], env, cwd);
    programs.set(name, program);
    scratch.onClean(() => (program.child.kill("SIGKILL"), program.ended));
    await program.says(/^ready$/m);
    return program;
  }

  /** Adds three jobs, finishes one, leaves one to its timeout, and finishes one that does not exist. */
  async function work(name: string): Promise<void> {
    for (let count = 0; count < 3; count++) expect(await ask(name, { add: added++ })).toHaveProperty("waiting");
    await ask(name, { finish: (await ask(name, { take: true })).id });
    await ask(name, { take: true });
    await ask(name, { finish: -1 });
  }

  async function expectEachJobDoneOnce(): Promise<void> {
    const [name = ""] = names;
    const drain = async () => {
      for (let id; (id = (await ask(name, { take: true })).id) !== undefined;) await ask(name, { finish: id });
      return (await ask(name)).done?.sort((a, b) => a - b);
    };
    await expect.poll(drain, PATIENT).toEqual([...Array(added).keys()]);
    for (const other of names) expect(await ask(other)).toEqual(await ask(name));
  }

  await Promise.all(names.map((name) => deploy(name, FIRST)));
  const version = async (name: string) => Number((await request(name)).headers.get("version"));
  const metrics = async (name: string) => (await fetch(`http://127.0.0.1:${portOf(name, 1)}/metrics`)).text();
  return { deploy, ask, work, expectEachJobDoneOnce, version, metrics };
}

it("a job queue keeps its state through ten edits and restarts", async () => {
  const { deploy, ask, work, expectEachJobDoneOnce } = await queueOf("alone");
  let code = FIRST;
  for (const edits of TEN_EDITS) {
    await work("alone");
    const state = await ask("alone");
    await deploy("alone", (code = edited(code, ...edits)));
    expect(await ask("alone")).toEqual(state);
  }
  await expectEachJobDoneOnce();
});

it("three members lose no job in a rolling update, a wrong one that is rolled back, and the next", async () => {
  const { deploy, ask, work, expectEachJobDoneOnce, version, metrics } = await queueOf("a", "b", "c");
  async function roll(code: string): Promise<void> {
    for (const name of "abc") await Promise.all([deploy(name, code), work(name === "a" ? "c" : "a")]);
  }
  const second = edited(FIRST, ...COUNT_ATTEMPTS);
  await roll(second);
  await expect.poll(() => version("a"), PATIENT).toBe(2);

  const third = edited(second, ["version: 2", "version: 3"], DROP_THE_BRANCH);
  const wrong = await deploy("c", edited(third, LONGER_TIMEOUT));
  await expect.poll(() => work("a").then(() => wrong.output), PATIENT).toContain("Restart it with the others' code");
  expect(await ask("c")).toEqual({ code: "SYNOD_ERR_DIVERGED" });
  expect(await metrics("c")).toMatch(/^synod_forked 1$/m);
  await Promise.all([deploy("c", second), work("a")]);
  await expectEachJobDoneOnce();
  expect([await version("c"), await metrics("c")]).toEqual([2, expect.stringMatching(/^synod_forked 0$/m)]);

  await roll(edited(third, ["+ 1_000", "+ (context.version >= 3 ? 1_500 : 1_000)"]));
  await expect.poll(() => version("a"), PATIENT).toBe(3);
  await expectEachJobDoneOnce();
});
