import { setTimeout as pause } from "node:timers/promises";
import { drawRequest, perform } from "../../../src/cli/chaos/operations.ts";
import { LastSeen } from "../../../src/simulation/linearizability/last-seen.ts";
import type { Operation, Request } from "../../../src/simulation/linearizability/operation.ts";
import type { SynodClient, WriteOptions } from "../../../src/index.ts";
import type { SeededRandom } from "../../../src/simulation/scenario/seeded-random.ts";
import type { Epochs } from "./epochs.ts";
import { nowNs } from "../../simulation/linearizability/now.ts";
import type { Record } from "./record.ts";

/** Pause after a failed operation, to avoid a tight loop while the cluster is down. */
const FAIL_PAUSE_MS = 20;

export interface WorkerOptions {
  readonly number: number;
  readonly client: SynodClient;
  /** Make writes idempotent with idempotency keys. Otherwise the client uses a session. */
  readonly idempotencyKeys: boolean;
  readonly thinkMs: number;
  readonly prefix: string;
  /** Addresses of the members that the client may use. */
  readonly through: string;
}

/**
 * One client that runs one operation at a time: reads, unconditional writes, compare-and-sets on the last revision it
 * saw, and a few deletes. Every write is idempotent, so the client retries it until it knows the outcome or reaches the
 * timeout.
 */
export class Worker {
  readonly #options: WorkerOptions;
  readonly #random: SeededRandom;
  readonly #epochs: Epochs;
  readonly #record: Record;
  readonly #lastSeen = new LastSeen();
  #operations = 0;

  constructor(options: WorkerOptions, random: SeededRandom, epochs: Epochs, record: Record) {
    this.#options = options;
    this.#random = random;
    this.#epochs = epochs;
    this.#record = record;
  }

  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const operation = await this.perform(this.#draw());
      const restMs = operation.outcome === "fail" ? FAIL_PAUSE_MS : this.#random.next() * this.#options.thinkMs;
      await pause(restMs, undefined, { signal }).catch(() => {});
    }
  }

  async perform(request: Request): Promise<Operation> {
    const { number, through } = this.#options;
    const invokeNs = nowNs();
    const outcome = await perform(this.#options.client, request, this.#writeOptions());
    const operation: Operation = {
      ...request,
      ...outcome,
      client: number,
      member: through,
      invokeNs,
      returnNs: nowNs(),
    };
    this.#lastSeen.learn(operation);
    this.#record.add(operation);
    return operation;
  }

  close(): Promise<void> {
    return this.#options.client.close();
  }

  #draw(): Request {
    const { prefix, number } = this.#options;
    const { key, old } = this.#epochs.draw(this.#random);
    const value = `${prefix}${number}-${this.#operations++}`;
    return old ? { op: "read", key } : drawRequest(this.#random.next(), key, value, this.#lastSeen.of(key));
  }

  #writeOptions(): WriteOptions {
    const { idempotencyKeys, prefix, number } = this.#options;
    return idempotencyKeys ? { idempotencyKey: `${prefix}${number}-${this.#operations}` } : {};
  }
}
