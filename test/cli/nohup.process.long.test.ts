// The terminal of a command closes, as when an SSH connection drops.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, describe, expect, it } from "vitest";
import { startCluster } from "../../src/local/testing/index.ts";
import { freePorts } from "../harness/free-ports.ts";
import { MAIN } from "../harness/paths.ts";
import { isAlive, Program, Scratch } from "../harness/program.ts";

const JOB = `trap 'echo received SIGHUP; exit' HUP; trap 'echo received SIGTERM; exit' TERM
  sleep 600 & echo job runs; wait`;
const ETCD = "--listen-client-urls http://127.0.0.1:0 --advertise-client-urls http://127.0.0.1:1";
const ETCD_PEER = '--listen-peer-urls "$PEER" --initial-advertise-peer-urls "$PEER"';

/** Each command with the output that says that it runs. It, or its job, prints the signal that stops it. */
const COMMANDS = [
  { args: "node --name a --data data --listen 127.0.0.1:0", ready: /listening/ },
  { args: `etcd ${ETCD} ${ETCD_PEER}`, ready: /listening/ },
  { args: 'lock job -- sh -c "$JOB"', ready: /job runs/ },
  { args: 'elect job -- sh -c "$JOB"', ready: /job runs/ },
  { args: 'register job here -- sh -c "$JOB"', ready: /job runs/ },
];

const scratch = new Scratch();
afterEach(() => scratch.clean());

/** Starts a cluster, and returns the variables that `COMMANDS` need. */
async function variables(): Promise<Record<string, string>> {
  const cluster = await startCluster({ members: 1 });
  scratch.onClean(() => cluster.close());
  return { SYNOD_ENDPOINT: cluster.endpoints.join(), PEER: `http://127.0.0.1:${await freePorts(1)}`, JOB };
}

/**
 * Runs the shell's `line` on a real pseudo-terminal, and closes that once the output matches `ready`. In the line,
 * `synod` is a program. Resolves when the kernel has sent SIGHUP to the terminal's processes.
 */
async function closeTerminalOf(line: string, ready: RegExp) {
  const cwd = scratch.directory();
  const read = (name: string): string => readFileSync(join(cwd, name), "utf8");
  writeFileSync(join(cwd, "synod"), `#!/bin/sh\necho $$ > pid\nexec "${process.execPath}" "${MAIN}" "$@"`, {
    mode: 0o755,
  });
  writeFileSync(join(cwd, "nohup.out"), "");
  const env = { ...(await variables()), SHELL: "/bin/sh", PATH: `${cwd}:${process.env["PATH"]}` };
  // `sleep` is in the same process group as synod, so its end shows that SIGHUP was sent.
  const shell = `sleep 600 & echo $! > witness; ${line}; wait`;
  const terminal = new Program(["script", "--quiet", "--command", shell, "/dev/null"], env, cwd);
  scratch.onClean(async () => terminal.child.kill("SIGKILL"));
  await expect.poll(() => read("nohup.out")).toMatch(ready);
  const pid = Number(read("pid"));
  scratch.onClean(async () => isAlive(pid) && process.kill(pid));
  terminal.child.kill("SIGKILL");
  await expect.poll(() => isAlive(Number(read("witness")))).toBe(false);
  const finalOutput = async (): Promise<string> => {
    await expect.poll(() => isAlive(pid)).toBe(false);
    return read("nohup.out");
  };
  return { pid, finalOutput };
}

const signalsIn = (output: string) => output.match(/(?<=received )SIG\w+/g);

// The `script` of macOS has other options, and refuses a socket as its input.
describe.runIf(process.platform === "linux")("when its terminal closes", () => {
  // A process handles its signals in order, so a SIGHUP that it acts on comes before the test's SIGTERM.
  describe("under nohup", () => {
    it.each(COMMANDS)("synod $args goes on until SIGTERM", async ({ args, ready }) => {
      const { pid, finalOutput } = await closeTerminalOf(`nohup synod ${args}`, ready);
      process.kill(pid, "SIGTERM");
      expect(signalsIn(await finalOutput())).toEqual(["SIGTERM"]);
    });

    it("synod backup run goes on until SIGTERM", async () => {
      const { pid, finalOutput } = await closeTerminalOf("nohup synod backup run archive", /Saved and checked/);
      process.kill(pid, "SIGTERM");
      expect(await finalOutput()).toContain("Stopped. The archive reaches");
    });
  });

  it.each(COMMANDS)("synod $args stops in the foreground", async ({ args, ready }) => {
    const { finalOutput } = await closeTerminalOf(`synod ${args} > nohup.out 2>&1`, ready);
    expect(signalsIn(await finalOutput())).toEqual(["SIGHUP"]);
  });

  it("synod dev stops even under nohup", async () => {
    const { finalOutput } = await closeTerminalOf("nohup synod dev --port=0 --nodes=1", /Ctrl-C stops/);
    await finalOutput();
  });
});

// For `elect` and `register`, SIGHUP is a reload, which `child-command/jobs` tests.
const STOPPED_BY_SIGHUP = COMMANDS.filter(({ args }) => !/^(elect|register)/.test(args));

it.each(STOPPED_BY_SIGHUP)("without a terminal, synod $args stops on SIGHUP", async ({ args, ready }) => {
  const line = `exec nohup "${process.execPath}" "${MAIN}" ${args}`;
  const program = new Program(["sh", "-c", line], await variables(), scratch.directory(), { detached: true });
  scratch.onClean(async () => program.child.kill());
  await program.says(ready);
  program.child.kill("SIGHUP");
  await program.ended;
  expect(signalsIn(program.output)).toEqual(["SIGHUP"]);
});
