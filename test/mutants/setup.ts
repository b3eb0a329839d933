import { Worker } from "node:worker_threads";
import * as fc from "fast-check";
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
const shared = globalThis as { reached?: Uint8Array };
if (shared.reached === undefined) new Worker(WATCHDOG, { eval: true, execArgv: [] }).unref();
const reached = (shared.reached ??= new Uint8Array(Number(process.env["SYNOD_MUTANTS"])));

// Nobody reads the smallest failing case, and the search for it costs more than the test.
fc.configureGlobal({ ...fc.readConfigureGlobal(), endOnFailure: true });

// Code that runs while a file loads counts for its first test.
beforeEach(({ task }) => {
  const before = process.cpuUsage();
  return () => {
    Object.assign(task.meta, {
      reached: [...reached.keys()].filter((index) => reached[index] === 1),
      cpuMs: process.cpuUsage(before).user / 1000,
    });
    reached.fill(0);
  };
});
