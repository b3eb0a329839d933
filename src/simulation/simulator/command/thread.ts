import { isMainThread, parentPort } from "node:worker_threads";
import type { PlanOverrides } from "../plan.ts";
import { drainPromises } from "../drain-promises.ts";
import { simulateLifetime } from "../lifetime/simulation.ts";
import { simulateStore, type SimulationReport } from "../simulation.ts";
import { NotLinearizable } from "../violations.ts";

export interface Task {
  readonly seed: number;
  readonly overrides: PlanOverrides;
  /** Whether to send the trace of the run. */
  readonly traced: boolean;
}

export interface SearchFailure {
  readonly type: "failed";
  readonly seed: number;
  readonly name: string;
  readonly message: string;
  /** The clients' view of the failure, if they noticed it. Also part of the message. */
  readonly clients?: readonly string[];
}

/** The result of a seed. */
export type SeedAnswer =
  | { readonly type: "passed"; readonly seed: number; readonly report: SimulationReport }
  | SearchFailure;

/** Messages from the thread. "begins" is sent before each seed, and each line belongs to that seed's trace. */
export type ThreadMessage =
  | SeedAnswer
  | { readonly type: "begins" }
  | { readonly type: "idle" }
  | { readonly type: "line"; readonly line: string };

async function runSeed({ seed, overrides }: Task, log: ((line: string) => void) | undefined): Promise<SeedAnswer> {
  try {
    const run = overrides.lifetimes ? simulateLifetime : simulateStore;
    const report = await run({ seed, drainPromises, overrides, ...(log === undefined ? {} : { log }) });
    return { type: "passed", seed, report };
  } catch (error) {
    const { name, message } = error instanceof Error ? error : new Error(String(error));
    return {
      type: "failed",
      seed,
      name,
      message,
      ...(error instanceof NotLinearizable ? { clients: error.clients } : {}),
    };
  }
}

// The main program of a search thread: runs one task after another.
if (!isMainThread && parentPort !== null) {
  const deps = parentPort;
  // Turn off stack traces to save time: members constantly create errors as ordinary responses.
  Error.stackTraceLimit = 0;
  const send = (message: ThreadMessage): void => deps.postMessage(message);
  const log = (line: string): void => send({ type: "line", line });
  deps.on("message", (task: Task | null) => {
    if (task === null) return send({ type: "idle" });
    send({ type: "begins" });
    void runSeed(task, task.traced ? log : undefined).then((answer) => {
      // Node reports an unhandled rejection at the end of the event loop's turn. Sending the result after that ensures
      // that the rejection is attributed to this seed.
      setImmediate(send, answer);
    });
  });
}
