import { once } from "node:events";
import { setTimeout as pause } from "node:timers/promises";
import { isMainThread, parentPort, Worker, workerData } from "node:worker_threads";
import { SynodClient } from "../../src/client/client.ts";
import { SynodError } from "../../src/base/errors/synod-error.ts";
import { holdLock } from "../harness/hold-lock.ts";

const KEY = "stress/neighbour";

/** A client that writes every 50 ms and holds a lock. It has its own thread, so that the attacker cannot delay it. */
export class Neighbour {
  readonly #worker: Worker;
  #complaint: string | null = null;
  readonly #writesMs: number[] = [];

  /** `ttlMs` is the TTL of its lock. A write may take twice as long. */
  constructor(endpoints: readonly string[], ttlMs: number) {
    this.#worker = new Worker(import.meta.filename, { workerData: [endpoints, ttlMs] });
    this.#worker.on("message", (ms: number) => this.#writesMs.push(ms));
    this.#worker.on("error", (error: Error) => (this.#complaint = error.message));
  }

  /** Resolves after the next write. Throws as `check` does. */
  async written(): Promise<void> {
    this.check();
    await once(this.#worker, "message").catch(() => this.check());
  }

  /** Throws if a write has failed or was lost, or if the lock was lost. */
  check(): void {
    if (this.#complaint !== null) throw new Error(`the neighbour suffered: ${this.#complaint}`);
  }

  /** Resolves with a sentence about its writes. */
  async stop(): Promise<string> {
    await this.#worker.terminate();
    const sorted = this.#writesMs.toSorted((a, b) => a - b).map(Math.round);
    const p99 = sorted[Math.floor(sorted.length * 0.99)];
    return `The neighbour wrote ${sorted.length} times: p99 ${p99} ms, at most ${sorted.at(-1)} ms.`;
  }
}

async function behave(endpoints: string[], ttlMs: number): Promise<never> {
  const client = new SynodClient({ endpoints, timeoutMs: 2 * ttlMs });
  const { signal: lost } = await holdLock(client, `${KEY}-lock`, { ttlMs });
  let { revision } = await client.put(KEY, "");
  for (;;) {
    const beganMs = performance.now();
    // The condition fails if the last write was lost.
    ({ revision } = await client.put(KEY, "", { prevRevision: revision }).catch((error: unknown) => {
      // Without access rules, any client may fill the quota.
      if (error instanceof SynodError && error.code === "SYNOD_ERR_NO_SPACE") return { revision };
      throw error;
    }));
    lost.throwIfAborted();
    // oxlint-disable-next-line unicorn/require-post-message-target-origin
    parentPort?.postMessage(performance.now() - beganMs);
    await pause(50);
  }
}

if (!isMainThread) await behave(...(workerData as [string[], number]));
