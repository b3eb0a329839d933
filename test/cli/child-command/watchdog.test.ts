import { randomUUID } from "node:crypto";
import { readdirSync } from "node:fs";
import { expect, it, onTestFinished } from "vitest";
import { endJob } from "../../../src/cli/child-command/job-end.ts";
import { Job } from "../../../src/cli/child-command/job.ts";
import { readProc } from "../../../src/cli/child-command/process-stat.ts";
import { Watchdog } from "../../../src/cli/child-command/watchdog.ts";
import { eventually } from "../../server/http/fixture.ts";

function parentOf(pid: string): string {
  return /^PPid:\s*(\d+)/m.exec(readProc(pid, "status"))?.[1] ?? "";
}

/** Resets the watchdog's timer, and resolves with the pid of the timer's `sleep`. */
async function extend(watchdog: Watchdog, seconds: string): Promise<string> {
  const find = (): string | undefined =>
    readdirSync("/proc").find((pid) => readProc(pid, "cmdline") === `sleep\0${seconds}\0`);
  watchdog.extend(1_000 * Number(seconds));
  await eventually(() => find() !== undefined, "the timer runs");
  return find() ?? "";
}

// As PID 1 of a container, synod inherits orphans and cannot reap them. Each renewal would leave a zombie.
it.runIf(process.platform === "linux")("the watchdog leaves no orphan when its timer is reset", async () => {
  const watchdog = new Watchdog(`job/${randomUUID()}`);
  const job = new Job(["sleep", "600"], null, {}, (roots) => watchdog.guard(roots));
  onTestFinished(async () => {
    await endJob(job);
    watchdog.stop();
  });
  const first = await extend(watchdog, `${600 + process.pid}.125`);
  const parent = parentOf(first);
  await extend(watchdog, `${600 + process.pid}.250`);
  expect(parentOf(first)).toBe(parent);
});

it.runIf(process.platform === "linux")("the watchdog finds a command whose group synod never named", async () => {
  const [key, otherKey] = [`job/${randomUUID()}`, `job/${randomUUID()}`];
  const job = new Job(["sleep", "600"], null, { SYNOD_LOCK_KEY: key });
  const other = new Job(["sleep", "600"], null, { SYNOD_LOCK_KEY: otherKey });
  const watchdog = new Watchdog(key);
  onTestFinished(() => watchdog.stop());
  watchdog.extend(0);
  expect(await job.exitCode).toBe(137);
  other.terminate();
  expect(await other.exitCode).toBe(143);
});
