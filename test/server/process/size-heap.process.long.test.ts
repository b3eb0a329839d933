import { fork } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { afterEach, describe, expect, it } from "vitest";
import { heapFlags, NODE_FLAGS } from "../../../src/server/process/size-heap.ts";
import { Program, Scratch } from "../../harness/program.ts";
import { MAIN } from "../../harness/paths.ts";
import { bootstrapCluster } from "../../../src/local/bootstrap-cluster.ts";

const MEMBER = ["node", "--name", "a", "--data", "data", "--listen", "127.0.0.1:0"];
const MIB = 1024 * 1024;
const GIB = 1024 * MIB;

const scratch = new Scratch();
afterEach(() => scratch.clean());

async function start(command: readonly string[], env: Record<string, string> = {}) {
  const program = new Program(command, env, scratch.directory());
  scratch.onClean(async () => program.child.kill() && program.ended);
  await program.says(/"synod":"listening".*\n/);
  return program;
}

async function quotaBytes(program: Program): Promise<number> {
  const url = /"synod":"listening".*"url":"([^"]+)"/.exec(program.output)?.[1] ?? "";
  await bootstrapCluster([url], { timeoutMs: 60_000 });
  const metrics = await (await fetch(`${url}/metrics`)).text();
  return Number(/^synod_state_quota_bytes\S* (\S+)$/m.exec(metrics)?.[1]);
}

describe("a member sizes its own heap", () => {
  it("with 16 GiB it has a quota of more than 8 GiB", async () => {
    const program = await start([process.execPath, MAIN, ...MEMBER, "--memory-mib=16384"]);
    expect(await quotaBytes(program)).toBeGreaterThan(8 * GIB);
    program.child.kill("SIGKILL");
    expect(await program.ended).toBe("SIGKILL");
  });

  it.runIf(process.platform === "linux")("it keeps its pid and the options of Node.js", async () => {
    const program = await start([process.execPath, "--no-deprecation", MAIN, ...MEMBER, "--memory-mib", "512"]);
    expect(readFileSync(`/proc/${program.child.pid}/cmdline`, "utf8").split("\0")).toEqual(
      expect.arrayContaining([...heapFlags(512 * MIB, ""), ...NODE_FLAGS, "--no-lazy", "--no-deprecation"]),
    );
    program.child.kill();
    expect(await program.ended).toBe(0);
  });

  it("a limit in NODE_OPTIONS wins, and the quota follows it", async () => {
    const env = { NODE_OPTIONS: "--max_old_space_size=300" };
    const program = await start([process.execPath, MAIN, ...MEMBER, "--memory-mib", "16384"], env);
    expect(await quotaBytes(program)).toBeLessThan(400 * MIB);
  });

  it.runIf(process.platform === "linux")("it does not start again under a profiler", async () => {
    const program = await start([process.execPath, "--cpu-prof", MAIN, ...MEMBER, "--memory-mib", "512"]);
    expect(readFileSync(`/proc/${program.child.pid}/cmdline`, "utf8")).not.toContain("space-size");
  });

  it("it keeps the channel to a process manager", async () => {
    const child = fork(MAIN, MEMBER, { cwd: scratch.directory(), execArgv: [], silent: true });
    scratch.onClean(async () => child.kill() && once(child, "exit"));
    await once(child.stdout ?? child, "data");
    expect(child.connected).toBe(true);
  });
});
