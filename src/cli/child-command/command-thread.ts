import { spawn, type SpawnOptions } from "node:child_process";
import { once } from "node:events";
import { extname, join } from "node:path";
import { convertProcessSignalToExitCode } from "node:util";
import { Worker } from "node:worker_threads";
import { onSignals } from "./signals.ts";

const MAIN = join(import.meta.dirname, `command-thread-main${extname(import.meta.filename)}`);

export type CommandRequest = readonly [program: string, args: readonly string[], options: SpawnOptions];
/** Numbers that both threads share. `pid` is 0 at first, and -1 if the command could not be started. */
export type CommandMemory = Readonly<Record<"pid" | "sigchldCount", Int32Array>>;
/** If the command could not be started, it has no pid, and `exitCode` rejects. */
type Started = { readonly pid: number | undefined; readonly exitCode: Promise<number> };

/** Starts a command from the calling thread. */
export function startCommand(request: CommandRequest): Started {
  try {
    const child = spawn(...request);
    const exitCode = once(child, "exit").then(([code, signal]) => code ?? convertProcessSignalToExitCode(signal));
    return { pid: child.pid, exitCode };
  } catch (error) {
    return { pid: undefined, exitCode: Promise.reject(error) };
  }
}

/**
 * A thread that starts one command. Node.js reports the exit code 0 for a child that a real-time signal has killed.
 * Linux shows the signal in /proc, but only until the event loop that has started the child reaps it. A thread can keep
 * its event loop blocked until then.
 */
export class CommandThread {
  readonly #memory: CommandMemory = { pid: sharedNumber(), sigchldCount: sharedNumber() };
  // Without `stdout` and `stderr`, Node.js would open those of the process, and so make the job's pipes non-blocking.
  readonly #worker = new Worker(MAIN, {
    workerData: this.#memory,
    execArgv: [],
    env: {},
    stdout: true,
    stderr: true,
    // By default, V8 reserves so much address space for code that the process dies under `ulimit -v`.
    resourceLimits: { codeRangeSizeMb: 16 },
  });
  #hasFailed = false;
  /** Resolves also if the thread cannot start, as in a deleted working directory. The main thread then stands in. */
  readonly ready: Promise<unknown> = once(this.#worker, "message").catch(() => (this.#hasFailed = true));

  /** Starts the command. Await `ready` first, or this blocks. */
  start(...request: CommandRequest): Started {
    if (this.#hasFailed) return startCommand(request);
    const { pid, sigchldCount } = this.#memory;
    const forget = onSignals(["SIGCHLD"], () => {
      Atomics.add(sigchldCount, 0, 1);
      Atomics.notify(sigchldCount, 0);
    });
    const exitCode = new Promise<number>((resolve, reject) => {
      this.#worker.on("message", (end) => end === "ready" || ("exitCode" in end ? resolve(end.exitCode) : reject(end)));
    });
    this.#worker.postMessage(request);
    Atomics.wait(pid, 0, 0);
    return { pid: pid[0] === -1 ? undefined : pid[0], exitCode: exitCode.finally(forget) };
  }

  /** Call this if no command was started, or after its exit. */
  close(): void {
    void this.#worker.terminate();
  }
}

function sharedNumber(): Int32Array {
  return new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
}
