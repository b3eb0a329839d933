import { Worker } from "node:worker_threads";
import { beforeEach } from "vitest";

declare module "vitest" {
  interface TaskMeta {
    /** The indexes of the mutants whose place the test ran. */
    reached?: number[];
    cpuMs?: number;
  }
}

/** A mutant can loop forever, and only another thread can end that. CPU time does not depend on the machine's load. */
const WATCHDOG = `setInterval(() => {
  if (process.cpuUsage().user > ${Number(process.env["SYNOD_MUTANT_CPU_MS"]) * 1000}) process.kill(process.pid, "SIGKILL");
}, 500)`;

// This file runs before each test file, and all of them share one process.
const shared = globalThis as { reached?: Set<number> };
if (shared.reached === undefined) new Worker(WATCHDOG, { eval: true, execArgv: [] }).unref();
const reached = (shared.reached ??= new Set());

// Code that runs while a file loads counts for its first test.
beforeEach(({ task }) => {
  const before = process.cpuUsage();
  return () => {
    Object.assign(task.meta, { reached: [...reached], cpuMs: process.cpuUsage(before).user / 1000 });
    reached.clear();
  };
});
