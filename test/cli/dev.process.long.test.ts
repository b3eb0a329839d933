import { join } from "node:path";
import { afterEach, describe, expect, it } from "vitest";
import { clusterFile, findOldNode, isAlive, isListening, Program, Scratch } from "./dev/harness.ts";
import { LAUNCHER } from "../support/paths.ts";

const scratch = new Scratch();
afterEach(() => scratch.clean());

const oldNode = findOldNode();

function synod(node: string, args: readonly string[], cwd: string): Program {
  const program = new Program([node, LAUNCHER, ...args], {}, cwd);
  scratch.onClean(async () => {
    program.child.kill("SIGTERM");
    await program.ended;
  });
  return program;
}

async function startDev(node: string, cwd: string): Promise<Program> {
  const dev = synod(node, ["dev", "--nodes", "3"], cwd);
  await dev.says(/Ctrl-C stops everything/);
  return dev;
}

async function output(args: readonly string[], cwd: string): Promise<string> {
  const program = synod(process.execPath, args, cwd);
  await program.ended;
  return program.output;
}

const devFolder = (cwd: string): string => join(cwd, ".synod", "dev");

async function expectNothingLeft(before: ReturnType<typeof clusterFile>): Promise<void> {
  for (const { pid, url } of before.nodes) {
    if (pid !== null) expect(isAlive(pid)).toBe(false);
    expect(await isListening(url)).toBe(false);
  }
  expect(await isListening(before.manager ?? "")).toBe(false);
}

describe("synod dev with real members", () => {
  it("keeps its data when the leader is killed, and for the next run", async () => {
    const cwd = scratch.folder();
    const dev = await startDev(process.execPath, cwd);
    expect(dev.output).toMatch(/campaigns with ballot/);
    expect(dev.output).toMatch(/promises ballot/);
    expect(await output(["kv", "put", "greeting", "hello"], cwd)).toBe("revision 2\n");
    expect(await output(["kv", "put", "greeting", "again", "--prev-revision", "0"], cwd)).toMatch(
      /^SYNOD_ERR_PRECONDITION/,
    );

    const status = JSON.parse(await output(["status", "--json"], cwd)) as { leader: string };
    expect(await output(["dev", "kill", status.leader], cwd)).toMatch(/killed/);
    expect(await output(["kv", "get", "greeting"], cwd)).toBe("hello");
    expect(await output(["dev", "start", status.leader], cwd)).toMatch(/running/);
    expect((await output(["status"], cwd)).trim().split("\n")).toHaveLength(4);

    const before = clusterFile(devFolder(cwd));
    dev.child.kill("SIGINT");
    expect(await dev.ended).toBe(0);
    await expectNothingLeft(before);
    await startDev(process.execPath, cwd);
    expect(await output(["kv", "get", "greeting"], cwd)).toBe("hello");
    expect(await output(["kv", "list"], cwd)).toMatch(/greeting\s+2\s+1\s+5/);
  });

  it("adds and removes nodes while it serves, and keeps them for the next run", async () => {
    const cwd = scratch.folder();
    const dev = await startDev(process.execPath, cwd);
    await output(["kv", "put", "greeting", "hello"], cwd);
    expect(await output(["dev", "add"], cwd)).toMatch(/^n4 +running/m);
    await dev.says(/now has the members n1, n2, n3, n4 /);
    const { leader } = JSON.parse(await output(["status", "--json"], cwd)) as { leader: string };
    expect(await output(["dev", "remove", leader], cwd)).not.toMatch(new RegExp(`^${leader} `, "m"));
    const killed =
      clusterFile(devFolder(cwd))
        .nodes.map(({ name }) => name)
        .filter((name) => name !== "n4")[0] ?? "";
    await output(["dev", "kill", killed], cwd);
    expect(await output(["dev", "remove", killed], cwd)).toMatch(/^n4 +running/m);
    expect(await output(["dev", "remove", "n7"], cwd)).toMatch(/^SYNOD_ERR_NO_SUCH_NODE/);
    const left = clusterFile(devFolder(cwd)).nodes.map(({ name }) => name);
    expect([left.length, left[1]]).toEqual([2, "n4"]);
    const members = await output(["member", "list"], cwd);
    expect(members.match(/^n\d+/gm)).toEqual(left);
    expect(members).toMatch(/^configuration \d+$/m);

    dev.child.kill("SIGINT");
    expect(await dev.ended).toBe(0);
    const again = synod(process.execPath, ["dev"], cwd);
    await again.says(/Ctrl-C stops everything/);
    expect(clusterFile(devFolder(cwd)).nodes.map(({ name }) => name)).toEqual(left);
    expect(await output(["kv", "get", "greeting"], cwd)).toBe("hello");
    expect(await output(["dev", "add"], cwd)).toMatch(/^n5 +running/m);
  });

  it("ends within 2 s of Ctrl-C with a paused leader", async () => {
    const cwd = scratch.folder();
    const dev = await startDev(process.execPath, cwd);
    const { leader } = JSON.parse(await output(["status", "--json"], cwd)) as { leader: string };
    await output(["dev", "pause", leader], cwd);
    const before = clusterFile(devFolder(cwd));
    const began = performance.now();
    dev.child.kill("SIGINT");
    expect(await dev.ended).toBe(0);
    expect(performance.now() - began).toBeLessThan(2_000);
    await expectNothingLeft(before);
  });
});

describe.skipIf(oldNode === null)("the launcher, started by a Node.js that is too old", () => {
  const old = oldNode ?? "";

  it("passes on arguments, output and exit codes", async () => {
    const help = synod(old, ["--help"], scratch.folder());
    expect([await help.ended, help.output.startsWith("Usage: synod")]).toEqual([0, true]);
    expect(await synod(old, ["explode"], scratch.folder()).ended).toBe(2);
    expect(await synod(old, ["status"], scratch.folder()).ended).toBe(1);
  });

  it.each(["SIGINT", "SIGTERM", "SIGHUP"] as const)("passes %s on, and leaves no process", async (signal) => {
    const cwd = scratch.folder();
    const dev = await startDev(old, cwd);
    const before = clusterFile(devFolder(cwd));
    dev.child.kill(signal);
    expect(await dev.ended).toBe(0);
    await expectNothingLeft(before);
  });

  it("stops the cluster even if it is killed", async () => {
    const cwd = scratch.folder();
    const dev = await startDev(old, cwd);
    const before = clusterFile(devFolder(cwd));
    dev.child.kill("SIGKILL");
    // Its child processes share its output pipes, so these close when the last process has ended.
    expect(await dev.ended).toBe("SIGKILL");
    await expectNothingLeft(before);
  });
});
