import { setTimeout as pause } from "node:timers/promises";
import { LastSeen } from "../../../src/simulation/linearizability/last-seen.ts";
import type { Operation, Outcome, Request } from "../../../src/simulation/linearizability/operation.ts";
import type { SynodClient, SynodError, WriteOptions } from "../../../src/index.ts";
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
    const outcome = await this.#ask(request).catch((error: SynodError) => outcomeOf(error, request));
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
    const draw = this.#random.next();
    if (old || draw < 0.35) return { op: "read", key };
    if (draw < 0.65) return { op: "write", key, value };
    if (draw < 0.96) return { op: "cas", key, value, prevRevision: this.#lastSeen.of(key) };
    const prevRevision = this.#lastSeen.of(key);
    return draw < 0.98 && prevRevision > 0 ? { op: "cad", key, prevRevision } : { op: "delete", key };
  }

  async #ask(request: Request): Promise<Outcome> {
    const { client } = this.#options;
    const { key } = request;
    if (request.op === "read") {
      const found = await client.get(key);
      return {
        outcome: "ok",
        result:
          found === null ? { is: "absent" } : { is: "value", value: text(found.value), revision: found.modRevision },
      };
    }
    const condition = "prevRevision" in request ? { prevRevision: request.prevRevision } : {};
    if (!("value" in request)) {
      const { deleted, revision } = await client.delete(key, { ...this.#writeOptions(), ...condition });
      return { outcome: "ok", result: deleted ? { is: "written", revision } : { is: "absent" } };
    }
    const { revision } = await client.put(key, request.value, { ...this.#writeOptions(), ...condition });
    return { outcome: "ok", result: { is: "written", revision } };
  }

  #writeOptions(): WriteOptions {
    const { idempotencyKeys, prefix, number } = this.#options;
    return idempotencyKeys ? { idempotencyKey: `${prefix}${number}-${this.#operations}` } : {};
  }
}

/**
 * A read without an answer counts as failed, since it has no effect. A write counts as failed only if the error rules
 * out that it was executed.
 */
function outcomeOf(error: SynodError, request: Request): Outcome {
  if (error.code === undefined) throw error;
  if (error.code === "SYNOD_ERR_PRECONDITION" && "prevRevision" in request)
    return { outcome: "ok", result: { is: "refused" } };
  const unknown = request.op !== "read" && error.kind.outcomeUnknown;
  return { outcome: unknown ? "unknown" : "fail", code: error.code };
}

function text(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("utf8");
}
