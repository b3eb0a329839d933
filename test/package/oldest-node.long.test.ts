import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { ENTRIES, packReplica } from "../../tools/replica-package/build.ts";
import { freePorts } from "../harness/free-ports.ts";
import { MAIN } from "../harness/paths.ts";
import { Program } from "../harness/program.ts";
import { findTool } from "../../tools/install/path.ts";
import { ROOT, run } from "../../tools/programs.ts";

const NODES = ["node22", "node24", process.execPath];
const OLDEST = "node22";
/** The newest types that have nothing beyond the oldest release. */
const TYPES = "@types/node@22.20.8";
const KEY = "5e".repeat(32);

/** Executes each line of its input, and prints all lines so far. */
const REPLICA = `import { createInterface } from "node:readline";
import { defineMachine, startReplica } from "synod-replica";
const machine = defineMachine({
  initial: { lines: new Map<string, object>() },
  apply: ({ lines }, line: string, { timeMs, random }) =>
    [...lines.set(line, { at: new Date(timeMs), chance: random() }).keys()].join(),
});
const [name, peers] = process.argv.slice(2);
const replica = await startReplica(machine, { name, data: name, peers, key: "${KEY}", logLevel: "error" });
await replica.ready();
for await (const line of createInterface(process.stdin))
  console.log(await replica.execute(line, { timeoutMs: 120_000 }), "under", replica.leader);
await replica.close();`;

const OTHER_ENTRIES = `import { execFileSync } from "node:child_process";
import { defineMachine } from "synod-replica";
import { startMember } from "synod-replica/embedded";
import { simulate } from "synod-replica/simulate";
import { startCluster } from "synod-replica/testing";
const [main, peers] = process.argv.slice(2);
await simulate(defineMachine({ initial: { sum: 0 }, apply: (state, by) => (state.sum += by) }), { commands: [1], seed: 1, runs: 1 });
const member = await startMember({ name: "a", data: "embedded", peers, key: "${KEY}", logLevel: "error" });
await member.client.put("a", "1", { timeoutMs: 120_000 });
await member.close();
const cluster = await startCluster();
execFileSync(process.execPath, [main, "lock", "--endpoint", cluster.endpoints[0], "a", "--", "echo", "held"], { stdio: "inherit" });
await cluster.close();`;

const cwd = mkdtempSync(join(tmpdir(), "synod-oldest-node-"));
const write = (name: string, text: string): void => writeFileSync(join(cwd, name), text);

function start(...command: string[]): Program {
  const program = new Program(command, {}, cwd);
  onTestFinished(async () => {
    program.child.kill("SIGKILL");
    await program.ended;
  });
  return program;
}

beforeAll(async () => {
  write("package.json", "{}");
  await run("npm", ["install", "--prefer-offline", "--no-audit", "--no-fund", await packReplica(cwd), TYPES], { cwd });
});
afterAll(() => rmSync(cwd, { recursive: true }));

describe.runIf(findTool("node22") && findTool("node24"))("the packed synod-replica (needs node22 and node24)", () => {
  it("survives a killed leader on the oldest Node.js, and then each directory moves through a mixed cluster", async () => {
    write("replica.mts", REPLICA);
    const peers = (await freePorts(3)).map((port, index) => `n${index}=127.0.0.1:${port}`).join();
    const startOn = (node: string, index: number): Program =>
      start(node, "--disable-warning=ExperimentalWarning", "replica.mts", `n${index}`, peers);
    const lines: number[] = [];
    const writeThrough = async (replicas: readonly Program[]): Promise<void> => {
      for (const replica of replicas) {
        replica.child.stdin?.write(`${lines.push(lines.length + 1)}\n`);
        await replica.says(new RegExp(`\\b${lines.length} under .*\n`));
        expect(replica.output).toMatch(new RegExp(`^([\\d,]+ under \\w+\n)*${lines.join()} under \\w+\n$`));
      }
    };

    let replicas = NODES.map((_, index) => startOn(OLDEST, index));
    await writeThrough(replicas);
    const leader = Number(replicas[2]?.output.at(-2));
    replicas[leader]?.child.kill("SIGKILL");
    expect(await replicas[leader]?.ended).toBe("SIGKILL");
    await writeThrough(replicas.toSpliced(leader, 1));
    replicas[leader] = startOn(OLDEST, leader);
    await writeThrough(replicas);

    for (const shift of NODES.keys()) {
      for (const { child } of replicas) child.stdin?.end();
      expect(await Promise.all(replicas.map(({ ended }) => ended))).toEqual([0, 0, 0]);
      replicas = NODES.map((node, index) => startOn(node, (index + shift) % NODES.length));
      await writeThrough(replicas);
    }
  });

  it("runs its other entries and the command line on the oldest Node.js, without a warning", async () => {
    write("others.mjs", OTHER_ENTRIES);
    const program = start(OLDEST, "others.mjs", MAIN, `a=127.0.0.1:${await freePorts(1)}`);
    expect([await program.ended, program.output]).toEqual([0, "held\n"]);
  });
});

// The suite `node22` starts members from their sources, where nothing rewrites newer syntax such as `using`. CI does not
// run that suite, so this test checks the sources instead.
it.runIf(findTool(OLDEST))("the sources of synod-replica run on the oldest Node.js", async () => {
  const withSources = ENTRIES.reduce(
    (code, entry) =>
      code.replace(`"${join("synod-replica", entry.path)}"`, JSON.stringify(join(ROOT, entry["synod-source"]))),
    OTHER_ENTRIES.replace('data: "embedded"', 'data: "from-sources"'),
  );
  expect(withSources).not.toContain('"synod-replica');
  write("from-sources.mjs", withSources);
  const program = start(OLDEST, "from-sources.mjs", MAIN, `a=127.0.0.1:${await freePorts(1)}`);
  expect([await program.ended, program.output]).toEqual([0, "held\n"]);
});

/** The oldest release has these options, but its types lack them. */
const MISSING_TYPES = `import "node:http";
declare module "http" { interface ServerOptions<Request, Response> { shouldUpgradeCallback?(request: IncomingMessage): boolean } }
declare module "zlib" { interface ZstdOptions { pledgedSrcSize?: number } }`;

// The programs above cannot reach every line.
it("the sources and the examples use only the API of the oldest Node.js", async () => {
  write("missing.d.ts", MISSING_TYPES);
  const compilerOptions = { lib: ["es2024"], typeRoots: ["node_modules/@types"] };
  const include = ["missing.d.ts", join(ROOT, "src"), join(ROOT, "examples")];
  write("tsconfig.json", JSON.stringify({ extends: join(ROOT, "tsconfig.json"), compilerOptions, include }));
  const compiler = start(join(ROOT, "node_modules/.bin/tsc"), "-p", ".");
  expect([await compiler.ended, compiler.output]).toEqual([0, ""]);
});
