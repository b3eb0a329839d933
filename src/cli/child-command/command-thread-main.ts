// The thread of `CommandThread`. It starts one command, and reports how that has ended.
import { parentPort, workerData } from "node:worker_threads";
import { type CommandMemory, type CommandRequest, startCommand } from "./command-thread.ts";
import { ownStat, statOf } from "./process-stat.ts";

const memory = workerData as CommandMemory;

/** Blocks until the child has ended, so that Node.js cannot reap it. Returns the signal that has ended it, or 0. */
function deadlySignalOf(pid: number): number {
  for (;;) {
    const count = Atomics.load(memory.sigchldCount, 0);
    const stat = statOf(String(pid));
    if (stat?.isRunning !== true) return stat?.deadlySignal ?? 0;
    Atomics.wait(memory.sigchldCount, 0, count);
  }
}

parentPort?.once("message", (request: CommandRequest) => {
  const { pid, exitCode } = startCommand(request);
  Atomics.store(memory.pid, 0, pid ?? -1);
  Atomics.notify(memory.pid, 0);
  const signal = pid === undefined || ownStat() === null ? 0 : deadlySignalOf(pid);
  exitCode.then(
    (code) => parentPort?.postMessage({ exitCode: signal > 0 ? 128 + signal : code }),
    ({ code, message }: NodeJS.ErrnoException) => parentPort?.postMessage({ code, message }),
  );
});
parentPort?.postMessage("ready");
