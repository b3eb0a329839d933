// CPU times, as multiples of an empty Node.js. Such a ratio holds on a slow machine too, but overload can raise it.
import { execFile } from "node:child_process";
import { cpSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, it } from "vitest";
import { Program, Scratch } from "../harness/program.ts";
import { freePorts } from "../harness/free-ports.ts";
import { startApi } from "../server/http/fixture.ts";
import { ROOT } from "../harness/paths.ts";

const RUNS = 9;
const TICK_MS = 10;
/** A package of another user has no compile cache. Extra certificates would slow down the empty Node.js. */
const ENV = { NODE_DISABLE_COMPILE_CACHE: "1", NODE_EXTRA_CA_CERTS: "" };

const scratch = new Scratch();
const installed = scratch.directory();
const synod = join(installed, "bin/synod.mjs");
beforeAll(() => {
  for (const name of ["bin", "dist", "package.json"])
    cpSync(join(ROOT, name), join(installed, name), { recursive: true });
});
afterAll(() => scratch.clean());

async function cpuMs(...args: readonly string[]): Promise<number> {
  const timed = ["-c", 'TIMEFORMAT="%3U %3S"; time "$@"', "bash", process.execPath, ...args];
  const { stderr } = await promisify(execFile)("bash", timed, { env: { ...process.env, ...ENV, LC_ALL: "C" } });
  const [user = NaN, system = NaN] = stderr.split(" ").map(Number);
  return (user + system) * 1_000;
}

async function medianRatio(measure: () => Promise<number>): Promise<number> {
  const ratios: number[] = [];
  for (let run = 0; run < RUNS; run++) ratios.push((await measure()) / (await cpuMs("-e", "0")));
  return ratios.toSorted((a, b) => a - b)[RUNS >> 1] as number;
}

/** From an empty directory until the member has bootstrapped a cluster and is ready. */
async function memberCpuMs(): Promise<number> {
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  const flags = ["--name=a", `--data=${scratch.directory()}`, `--peers=a=${address}`, "--without-key"];
  const member = new Program([process.execPath, synod, "node", ...flags, "--stop-with-parent"], ENV);
  try {
    await member.says(/leaderReady/);
    await expect.poll(async () => (await fetch(`http://${address}/readyz`)).status).toBe(200);
    const [user, system] = readFileSync(`/proc/${member.child.pid}/stat`, "utf8").split(" ").slice(13, 15);
    return (Number(user) + Number(system)) * TICK_MS;
  } finally {
    member.child.kill("SIGKILL");
    await member.ended;
  }
}

it("synod --version takes at most 4 times the CPU time of an empty Node.js", async ({ annotate }) => {
  const ratio = await medianRatio(() => cpuMs(synod, "--version"));
  await annotate(ratio.toFixed(1));
  expect(ratio).toBeLessThanOrEqual(4);
});

it("synod kv get takes at most 4 times as much", async ({ annotate }) => {
  const { url, service } = await startApi();
  service.change(["greeting"], "hello");
  const ratio = await medianRatio(() => cpuMs(synod, "kv", "get", "greeting", "--endpoint", url));
  await annotate(ratio.toFixed(1));
  expect(ratio).toBeLessThanOrEqual(4);
});

it("a member is ready after at most 18 times as much", async ({ annotate }) => {
  const ratio = await medianRatio(memberCpuMs);
  await annotate(ratio.toFixed(1));
  expect(ratio).toBeLessThanOrEqual(18);
});
