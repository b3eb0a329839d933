// synod is killed at each step of `runWhileHeld`, from the start of its watchdog to that of its command.
import { randomUUID } from "node:crypto";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { afterAll, describe, expect, it, onTestFinished } from "vitest";
import { readProc } from "../../../src/cli/child-command/process-stat.ts";
import { signalProcess } from "../../../src/cli/child-command/signals.ts";
import { isAlive, Program, Scratch } from "../../harness/program.ts";
import { writeStandIns } from "../../support/stand-ins.ts";
import { reuseSession } from "./reuse-session.ts";

const SOURCES = join(import.meta.dirname, "../../../src/cli/child-command");
const IMPORTS = [
  `import { Job } from ${JSON.stringify(join(SOURCES, "job.ts"))}`,
  `import { Watchdog } from ${JSON.stringify(join(SOURCES, "watchdog.ts"))}`,
];

const STEPS = [
  ["the watchdog's start", "const watchdog = new Watchdog(key, runId)"],
  ["the request for the first timer", "watchdog.extend(600_000)"],
  ["the first timer's start", "await watchdog.ready"],
  ["the command's start", "let roots; new Job(['sleep', '600'], runId, { SYNOD_LOCK_KEY: key }, (r) => (roots = r))"],
  ["the naming of the job", "watchdog.guard(roots)"],
  ["the second timer", "watchdog.extend(600_000)"],
] as const;

const scratch = new Scratch();
afterAll(() => scratch.clean());
/** Makes each search outlast the half second after which the watchdog signals the command's group without it. */
const SLOW_AWK = writeStandIns(scratch.directory(), { awk: 'sleep 1; PATH=/usr/bin:/bin exec awk "$@"' });

const KINDS = ["no run id", "a run id", "no run id and a slow search"];

describe.runIf(process.platform === "linux").concurrent.for(KINDS)("with %s", (kind) => {
  it.for(STEPS)("no process stays if synod is killed after %s", async (step, { expect, onTestFinished }) => {
    const id = randomUUID();
    const script = [
      ...IMPORTS,
      `const [key, runId] = ${JSON.stringify([`job/${id}`, kind === "a run id" ? randomUUID() : null])}`,
      ...STEPS.slice(0, STEPS.indexOf(step) + 1).map(([, code]) => code),
      "process.kill(process.pid, 'SIGKILL')",
    ].join(";\n");
    // PATH is the only variable that the watchdog gets.
    const env = { PATH: `${kind.includes("slow") ? `${SLOW_AWK}:` : ""}${process.env["PATH"]}:/${id}` };
    const left = (): string[] => readdirSync("/proc").filter((pid) => readProc(pid, "environ").includes(`:/${id}`));
    onTestFinished(() => left().forEach((pid) => signalProcess(Number(pid), "SIGKILL")));
    const synod = new Program([process.execPath, "--input-type=module", "--eval", script], env);
    await expect.poll(() => synod.child.signalCode ?? synod.child.exitCode).toBe("SIGKILL");
    await expect.poll(left, { timeout: 30_000 }).toEqual([]);
  });
});

it.runIf(process.platform === "linux" && process.getuid?.() === 0)(
  "a job that synod never named is killed, but not the next user of an id that one of its sessions had",
  async () => {
    const id = randomUUID();
    const job = `trap '' TERM; setsid sh -c 'echo "job $PPID $$."; exec sleep 600' & wait; exec sleep 600`;
    const script = [
      ...IMPORTS,
      `const key = "job/${id}"`,
      "const watchdog = new Watchdog(key)",
      "watchdog.extend(12_000)",
      "await watchdog.ready",
      `new Job(["sh", "-c", ${JSON.stringify(job)}], null, { SYNOD_LOCK_KEY: key })`,
    ].join(";\n");
    const synod = new Program([process.execPath, "--input-type=module", "--eval", script]);
    await synod.says(/job \d+ \d+\./);
    const [command, worker] = (synod.output.match(/\d+/g) ?? []).map(Number) as [number, number];
    onTestFinished(() => void signalProcess(-command, "SIGKILL"));
    synod.child.kill("SIGKILL");
    await reuseSession(worker);
    expect(isAlive(command)).toBe(true);
    const isWatchdogRunning = (): boolean => readdirSync("/proc").some((pid) => readProc(pid, "cmdline").includes(id));
    await expect.poll(isWatchdogRunning).toBe(false);
    expect([isAlive(command), isAlive(worker)]).toEqual([false, true]);
  },
);
