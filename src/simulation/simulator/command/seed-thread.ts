import { Worker } from "node:worker_threads";
import type { PlanOverrides } from "../plan.ts";
import type { SearchFailure, ThreadMessage, SeedAnswer } from "./thread.ts";

const THREAD = new URL(`./thread${import.meta.url.endsWith(".ts") ? ".ts" : ".js"}`, import.meta.url);
const SEED_MS = 60_000;
/** The failure name for a seed that exceeded its time limit. */
export const SEED_TIMEOUT = "SeedTimeout";

/** Default limit of real time per seed, in milliseconds: many times what a seed needs, even on a busy machine. */
export function usualLimitMs({ faultPhaseMs = 0 }: PlanOverrides): number {
  return SEED_MS + 2 * faultPhaseMs;
}

export interface SeedThreadOptions {
  /**
   * A seed that takes longer than this in real time fails, and its thread is terminated. Thread startup does not count.
   */
  readonly limitMs: number;
  /** Receives the trace of the seeds that are run with `traced`, line by line. */
  readonly onLine?: (line: string) => void;
}

/**
 * A thread that runs one seed after another. If the thread dies (an uncaught error, out of memory, an endless loop),
 * the current seed fails with that cause, and the next one gets a new thread.
 */
export class SeedThread {
  readonly #options: SeedThreadOptions;
  #worker: Worker | null = null;
  #seed = 0;
  #timer: NodeJS.Timeout | undefined;
  /** Resolves the current request. */
  #answer: ((answer: SeedAnswer | null) => void) | null = null;
  /** Why the thread is ending, if known before it has ended. */
  #cause: SearchFailure | null = null;
  /** A late error that killed the thread after it had already reported its result. */
  #late: SearchFailure | null = null;

  constructor(options: SeedThreadOptions) {
    this.#options = options;
  }

  /** Runs one seed. Never throws: every failure is returned as a result, even if the thread dies. */
  async run(seed: number, overrides: PlanOverrides, traced = false): Promise<SeedAnswer> {
    if (this.#late !== null) return this.#takeLate(this.#late);
    this.#seed = seed;
    this.#worker ??= this.#start();
    const answer = await this.#ask({ seed, overrides, traced });
    clearTimeout(this.#timer);
    return answer as SeedAnswer;
  }

  /** Terminates the thread if the seed that begins now exceeds its limit. */
  #limit(worker: Worker): void {
    const { limitMs } = this.#options;
    this.#timer = setTimeout(() => {
      this.#cause ??= {
        type: "failed",
        seed: this.#seed,
        name: SEED_TIMEOUT,
        message: `no result after ${limitMs / 1_000} s`,
      };
      void worker.terminate();
    }, limitMs);
  }

  /** Ends the thread. Returns the failure that ended it after its last result, if there was one. */
  async stop(): Promise<SeedAnswer | null> {
    const answer = this.#worker === null ? this.#late : await this.#ask(null);
    await this.#worker?.terminate();
    return answer;
  }

  #takeLate(late: SearchFailure): SearchFailure {
    this.#late = null;
    return late;
  }

  #ask(task: object | null): Promise<SeedAnswer | null> {
    return new Promise((resolve) => {
      this.#answer = resolve;
      this.#worker?.postMessage(task);
    });
  }

  #start(): Worker {
    const worker = new Worker(THREAD);
    worker.on("message", (message: ThreadMessage) => {
      if (message.type === "line") this.#options.onLine?.(message.line);
      else if (message.type === "begins") this.#limit(worker);
      else this.#give(message.type === "idle" ? null : message);
    });
    worker.on("error", (error: unknown) => (this.#cause ??= { type: "failed", seed: this.#seed, ...nameOf(error) }));
    // Report a dead thread on "exit", because all messages that it sent have arrived by then.
    worker.on("exit", (code) => {
      this.#worker = null;
      const failure = this.#cause ?? {
        type: "failed",
        seed: this.#seed,
        name: "ThreadEnded",
        message: `the thread exited with code ${code}`,
      };
      this.#cause = null;
      if (this.#answer !== null) this.#give(failure);
      else this.#late = failure;
    });
    return worker;
  }

  #give(answer: SeedAnswer | null): void {
    const give = this.#answer;
    this.#answer = null;
    give?.(answer);
  }
}

function nameOf(error: unknown): { readonly name: string; readonly message: string } {
  const { name, message } = error instanceof Error ? error : new Error(String(error));
  return { name, message };
}
