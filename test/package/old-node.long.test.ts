import { spawnSync } from "node:child_process";
import { mkdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import synod from "../../package.json" with { type: "json" };
import { packClient } from "../../tools/client-package/build.ts";
import { findTool } from "../../tools/install/path.ts";
import { ROOT, run } from "../../tools/programs.ts";
import { Scratch } from "../harness/program.ts";

const NODE_20 = findTool("node20");
const OLDEST = /\d+\.\d+/.exec(synod.engines.node)?.[0] as string;
const [MAJOR, MINOR] = OLDEST.split(".").map(Number) as [number, number];

const refusal = (version: string): string =>
  `SYNOD_ERR_NODE_VERSION: synod needs Node.js ${OLDEST} or newer, and this is ${version}. Update Node.js.\n`;

const scratch = new Scratch();
const client = scratch.directory();
beforeAll(async () => {
  await run("tar", ["-xf", await packClient(client), "--strip-components=1"], { cwd: client });
  mkdirSync(join(client, "node_modules"));
  symlinkSync(join(ROOT, "node_modules/ws"), join(client, "node_modules/ws-for-synod"));
});
afterAll(() => scratch.clean());

/** `synod-replica` has the same entries as `synod`, from the same bundler. */
const LIBRARIES = [
  ...Object.values(synod.exports).flatMap((entry) => (typeof entry === "string" ? [] : [join(ROOT, entry.default)])),
  join(client, "index.cjs"),
  join(client, "index.mjs"),
];
const load = (file: string): string[] => [
  "--eval",
  `import(${JSON.stringify(file)}).catch(({ code, message }) => { console.error(code + ": " + message); process.exit(1); })`,
];
const PROGRAMS = [["bin/synod.mjs", "--version"], ["bin/etcd.mjs", "--version"], ...LIBRARIES.map(load)];

describe.runIf(NODE_20 !== null)("Node.js 20 gets one message (needs node20)", () => {
  const PATH = scratch.directory();
  beforeAll(() => symlinkSync(NODE_20 as string, join(PATH, "node")));
  const options = { cwd: ROOT, env: { PATH }, encoding: "utf8" } as const;
  const refused = () => ({ status: 1, stdout: "", stderr: refusal(spawnSync("node", ["-v"], options).stdout.trim()) });

  it.each(Object.entries(synod.scripts))("from the script %s", (_, script) => {
    expect(spawnSync(script, { ...options, shell: true })).toMatchObject(refused());
  });

  it.for(PROGRAMS)("from the commands and the libraries: %#", (args) => {
    expect(spawnSync("node", args, options)).toMatchObject(refused());
  });
});

it.each([
  [`v${MAJOR - 1}.99.0`, false],
  [`v${MAJOR}.${MINOR - 1}.9`, false],
  [`v${MAJOR}.${MINOR}.0`, true],
  [`v${MAJOR}.100.0`, true],
  [`v${MAJOR + 1}.0.0`, true],
])("the command and a library agree that %s is new enough: %s", (version, runs) => {
  const pretend = `--import=data:text/javascript,Object.defineProperty(process, "version", { value: "${version}" })`;
  for (const args of [["bin/synod.mjs", "--version"], load(join(client, "index.mjs"))]) {
    const { status, stderr } = spawnSync(process.execPath, [pretend, ...args], { cwd: ROOT, encoding: "utf8" });
    expect([status, stderr]).toEqual(runs ? [0, ""] : [1, refusal(version)]);
  }
});
