import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import type { Job, RecordedWritesResult, LoadJob, LoadResult, LockLoad, WatchLoad, WatchResult } from "./job.ts";

/** The load generator. It is a separate process, so that it does not share an event loop with this one. */
export class LoadProcess {
  readonly #child: ChildProcess;

  /** Writes a CPU profile to `profileDirectory` when it stops, to verify that the generator is not the bottleneck. */
  constructor(profileDirectory: string | null) {
    const execArgv =
      profileDirectory === null
        ? []
        : ["--cpu-prof", "--cpu-prof-dir", profileDirectory, "--cpu-prof-name", "load.cpuprofile"];
    this.#child = fork(join(import.meta.dirname, "main.ts"), [], { execArgv });
  }

  load(job: Omit<LoadJob, "type">): Promise<LoadResult> {
    return this.#ask({ type: "load", ...job });
  }

  recordedWrites(): Promise<RecordedWritesResult> {
    return this.#ask({ type: "recordedWrites" });
  }

  watch(urls: readonly string[], load: WatchLoad): Promise<WatchResult> {
    return this.#ask({ type: "watch", urls, ...load });
  }

  /** Returns the locks taken per second. */
  lock(urls: readonly string[], load: LockLoad): Promise<number> {
    return this.#ask({ type: "lock", urls, ...load });
  }

  async fill(urls: readonly string[], keys: number): Promise<void> {
    await this.#ask({ type: "fill", urls, keys });
  }

  async stop(): Promise<void> {
    if (!this.#child.connected) return;
    const exited = once(this.#child, "exit");
    this.#child.disconnect();
    await exited;
  }

  async #ask<T>(job: Job): Promise<T> {
    const answered = once(this.#child, "message");
    this.#child.send(job);
    const [answer] = (await answered) as [{ result?: T; error?: string }];
    if (answer.result === undefined) throw new Error(`the load generator failed: ${answer.error}`);
    return answer.result;
  }
}
