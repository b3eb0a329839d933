import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, describe, expect, it, vi } from "vitest";
import { requestTo } from "../../../src/console/server/link-token.ts";
import { NodeFileSystem } from "../../../src/engine/storage/disk/file-system.ts";
import { writeChecksummed } from "../../../src/engine/storage/directory/checksummed-json.ts";
import { synod } from "../../harness/process/separate-members.ts";
import { type ClusterFile, clusterFile, isAlive, isListening, Program, Scratch } from "../../harness/program.ts";
import { MAIN } from "../../harness/paths.ts";
import { STEP_TIMEOUT_MS } from "../../harness/process/cluster.ts";

const scratch = new Scratch();
afterEach(() => scratch.clean());

async function startDev(directory: string, nodes = 3, flags: readonly string[] = []): Promise<Program> {
  const program = runDev(directory, nodes, flags);
  await program.says(/Ctrl-C stops everything/);
  return program;
}

function runDev(directory: string, nodes: number, flags: readonly string[] = []): Program {
  return cleanedUp(
    new Program([process.execPath, ...flags, join(import.meta.dirname, "dev-main.ts"), directory, String(nodes)]),
  );
}

function cleanedUp(program: Program): Program {
  scratch.onClean(async () => {
    program.child.kill("SIGTERM");
    await program.ended;
  });
  return program;
}

async function pause({ manager }: ClusterFile, node: string): Promise<void> {
  const { url, headers } = requestTo(manager ?? "", `/nodes/${node}/pause`);
  expect((await fetch(url, { method: "POST", headers })).status).toBe(200);
}

async function expectNothingLeft({ manager, nodes }: ClusterFile): Promise<void> {
  for (const { pid } of nodes) if (pid !== null) expect(isAlive(pid)).toBe(false);
  for (const url of [manager, ...nodes.map((node) => node.url)])
    if (url !== null) expect(await isListening(url)).toBe(false);
}

describe("synod dev with fake members", () => {
  it("prints the election, the first steps, and a line for each node", async () => {
    const dev = await startDev(scratch.directory());
    await dev.says(/n3 {4}running/);
    expect(dev.output).toMatch(/n1\s+campaigns with ballot 1\.\d{4}/);
    expect(dev.output).toMatch(/curl -X PUT --data 'hello' http:\/\/127\.0\.0\.1:\d+\/v1\/kv\//);
    expect(dev.output).toMatch(/^n1 {4}running {3}leader/m);
  });

  it.each(["SIGINT", "SIGTERM", "SIGHUP"] as const)(
    "ends after %s despite a paused node, and frees every process and port",
    async (signal) => {
      const directory = scratch.directory();
      const dev = await startDev(directory);
      const before = clusterFile(directory);
      await pause(before, "n2");
      dev.child.kill(signal);
      expect(await dev.ended).toBe(0);
      await expectNothingLeft(before);
    },
  );

  it("refuses a cluster of another format, keeps it, and names the flag that starts anew", async () => {
    const directory = scratch.directory();
    writeFileSync(join(directory, "dev.json"), JSON.stringify({ nodes: [{ name: "n1" }], bootstrapped: true }));
    mkdirSync(join(directory, "n1"));
    await writeChecksummed(new NodeFileSystem(), join(directory, "n1/identity.json"), { format: 1 });
    expect(await synod(["dev", "--data", directory])).toEqual({
      code: 1,
      output: expect.stringMatching(/^SYNOD_ERR_VERSION: .* Add --fresh/) as string,
    });
    expect(readdirSync(join(directory, "n1"))).toEqual(["identity.json"]);
  });

  it("can be stopped while it is starting", async () => {
    const directory = scratch.directory();
    const dev = runDev(directory, 5);
    await dev.says(/5 nodes in/);
    dev.child.kill("SIGINT");
    expect(await dev.ended).toBe(0);
    await expectNothingLeft(clusterFile(directory));
  });

  it("refuses to start twice on one directory", async () => {
    const directory = scratch.directory();
    await startDev(directory);
    const second = runDev(directory, 3);
    expect(await second.ended).toBe(1);
    expect(second.output).toMatch(/SYNOD_ERR_DIRECTORY_LOCKED: .*running/);
  });

  /** Hides /proc from the manager, which then asks `ps`, as on macOS. */
  const HIDE_PROC = `data:text/javascript,import fs from "node:fs"; import module from "node:module";
    const { existsSync } = fs;
    fs.existsSync = (path) => !String(path).startsWith("/proc/") && existsSync(path);
    module.syncBuiltinESMExports();`;

  it.each([
    ["with /proc", []],
    ["without /proc", ["--import", HIDE_PROC]],
  ])("restarts after its manager was killed, and kills the paused node left behind, %s", async (_, flags) => {
    const directory = join(scratch.directory(), "My Projects");
    const first = await startDev(directory);
    const left = clusterFile(directory);
    await pause(left, "n2");
    first.child.kill("SIGKILL");
    await first.ended;
    const second = await startDev(directory, 3, flags);
    for (const { pid } of left.nodes) expect(isAlive(pid ?? -1)).toBe(false);
    expect(second.output).toMatch(new RegExp(`killed process ${left.nodes[1]?.pid}`));
    expect(clusterFile(directory).nodes.map((node) => node.url)).toEqual(left.nodes.map((node) => node.url));
  });
});

function launch(args: readonly string[], cwd: string): Program {
  return cleanedUp(new Program([process.execPath, MAIN, ...args], {}, cwd));
}

async function launchDev(cwd: string): Promise<Program> {
  const dev = launch(["dev", "--port=0", "--nodes", "3"], cwd);
  await dev.says(/Ctrl-C stops everything/);
  return dev;
}

const output = async (args: readonly string[], cwd: string): Promise<string> => (await synod(args, {}, cwd)).output;

async function findLeader(cwd: string): Promise<string> {
  const ask = async () => (JSON.parse(await output(["status", "--json"], cwd)) as { leader: string | null }).leader;
  return vi.waitUntil(ask, STEP_TIMEOUT_MS);
}

const devDirectory = (cwd: string): string => join(cwd, ".synod", "dev");

describe("synod dev with real members", () => {
  it("finds the leader for each command, and brings nodes back without their names", async () => {
    const cwd = scratch.directory();
    await launchDev(cwd);
    const dev = (...args: string[]) => output(["dev", ...args], cwd);
    const down = () => clusterFile(devDirectory(cwd)).nodes.filter(({ state }) => state !== "running");
    for (const [action, state, undo] of [
      ["kill", "killed", "start"],
      ["stop", "stopped", "start"],
      ["pause", "paused", "resume"],
    ] as const) {
      const name = await findLeader(cwd);
      expect(await dev(action, "leader")).toMatch(
        new RegExp(`^The leader ${name} is ${state}.* dev ${undo} ${name}\n$`),
      );
      expect(down()).toMatchObject([{ name, state }]);
      expect(await output(["kv", "get", "nothing"], cwd)).toMatch(/^SYNOD_ERR_NOT_FOUND/);
      if (action === "pause") expect(await dev("start")).toMatch(`\n${name} is paused. To bring it back:`);
      expect(await dev(undo)).toBe(`${name} is running.\n`);
    }
    expect(await dev("start")).toBe("There is no node to start.\n");
    expect(await dev("start", "leader")).toMatch(/leave out the name/);

    await dev("kill", "leader");
    await dev("kill", "leader");
    expect(await dev("kill", "leader")).toMatch(/SYNOD_ERR_NO_LEADER: .*majority.*dev start/);
    expect(down()).toHaveLength(2);
    await dev("start");
    expect(down()).toEqual([]);
  });

  it("survives a killed leader, adds and removes nodes, ends with a paused leader, and keeps all for the next run", async () => {
    const cwd = scratch.directory();
    const dev = await launchDev(cwd);
    expect(dev.output).toMatch(/campaigns with ballot/);
    expect(dev.output).toMatch(/promises ballot/);
    expect(await output(["kv", "put", "greeting", "hello"], cwd)).toBe("revision 2\n");
    expect(await output(["kv", "put", "greeting", "again", "--prev-revision", "0"], cwd)).toMatch(
      /^SYNOD_ERR_PRECONDITION/,
    );

    const first = await findLeader(cwd);
    expect(await output(["dev", "kill", first], cwd)).toMatch(/killed/);
    expect(await output(["kv", "get", "greeting"], cwd)).toBe("hello");
    expect(await output(["dev", "start", first], cwd)).toMatch(/running/);
    expect((await output(["status"], cwd)).split("\n\n")[0]?.split("\n")).toHaveLength(4);

    expect(await output(["dev", "add"], cwd)).toMatch(/^n4 +running/m);
    await dev.says(/now has the members n1, n2, n3, n4 /);
    const leader = await findLeader(cwd);
    expect(await output(["dev", "remove", "leader"], cwd)).not.toMatch(new RegExp(`^${leader} `, "m"));
    const killed =
      clusterFile(devDirectory(cwd))
        .nodes.map(({ name }) => name)
        .filter((name) => name !== "n4")[0] ?? "";
    await output(["dev", "kill", killed], cwd);
    expect(await output(["dev", "remove", killed], cwd)).toMatch(/^n4 +running/m);
    expect(await output(["dev", "remove", "n7"], cwd)).toMatch(/^SYNOD_ERR_NO_SUCH_MEMBER/);
    const left = clusterFile(devDirectory(cwd)).nodes.map(({ name }) => name);
    expect([left.length, left[1]]).toEqual([2, "n4"]);
    const members = await output(["member", "list"], cwd);
    expect(members.match(/^n\d+/gm)).toEqual(left);
    expect(members).toMatch(/^configuration \d+$/m);

    expect(await output(["dev", "pause", await findLeader(cwd)], cwd)).toMatch(/paused/);
    const before = clusterFile(devDirectory(cwd));
    dev.child.kill("SIGINT");
    expect(await dev.ended).toBe(0);
    await expectNothingLeft(before);
    const again = launch(["dev", "--port=0"], cwd);
    await again.says(/Ctrl-C stops everything/);
    expect(clusterFile(devDirectory(cwd)).nodes.map(({ name }) => name)).toEqual(left);
    expect(await output(["kv", "get", "greeting"], cwd)).toBe("hello");
    expect(await output(["kv", "list"], cwd)).toMatch(/greeting\s+2\s+1\s+5/);
    expect(await output(["dev", "add"], cwd)).toMatch(/^n5 +running/m);
  });
});
