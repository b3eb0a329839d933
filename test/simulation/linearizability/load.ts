import { Agent } from "node:http";
import { setTimeout as pause } from "node:timers/promises";
import { nowNs } from "./now.ts";
import { exchange, type Exchanged } from "./http-exchange.ts";
import { LastSeen } from "../../../src/simulation/linearizability/last-seen.ts";
import type { Operation, Outcome, Request } from "../../../src/simulation/linearizability/operation.ts";
import { SeededRandom } from "../../../src/simulation/scenario/seeded-random.ts";

export interface LoadOptions {
  /** Base URLs of all members. Called before every request, so they can change. */
  readonly endpoints: () => readonly string[];
  readonly clients: number;
  readonly keys: number;
  readonly seed: number;
  /** Duration in milliseconds. Default: until `signal` is aborted. Outstanding requests are then awaited. */
  readonly durationMs?: number;
  readonly signal?: AbortSignal;
  /** Receives every operation when it returns. */
  readonly onOperation: (operation: Operation) => void;
  /** Prefix of all keys and values, so that all keys of a run are absent at its start. */
  readonly prefix?: string;
  /** Default: 2,000. */
  readonly timeoutMs?: number;
  /** Maximum pause of a client between two operations, drawn uniformly from 0. Default: 0. */
  readonly thinkMs?: number;
  /** Pause after a failed operation, which avoids a tight loop while a member is down. Default: 20. */
  readonly failPauseMs?: number;
  /**
   * Maximum number of retries of a write. They share one Idempotency-Key, and each goes to another random member.
   * Default: 0, without such a header.
   */
  readonly retries?: number;
}

/**
 * Runs concurrent clients against random members, each with one outstanding operation. They send reads, unconditional
 * writes, compare-and-sets on the revision that they saw last, and some deletes, half of them conditional. The requests
 * depend only on the seed; the answers do not. Rejects with MalformedAnswerError if a member violates its API.
 */
export async function runLoad(options: LoadOptions): Promise<void> {
  const stop = new AbortController();
  const signals = [stop.signal, ...(options.signal === undefined ? [] : [options.signal])];
  if (options.durationMs !== undefined) signals.push(AbortSignal.timeout(options.durationMs));
  const agent = new Agent({ keepAlive: true, maxSockets: Infinity, maxFreeSockets: options.clients });
  const random = new SeededRandom(options.seed);
  const signal = AbortSignal.any(signals);
  const clients = Array.from(
    { length: options.clients },
    (_, number) => new LoadClient(number, random.fork(), agent, options),
  );
  try {
    await Promise.all(
      clients.map((client) =>
        client.run(signal).catch((error: unknown) => {
          stop.abort();
          throw error;
        }),
      ),
    );
  } finally {
    agent.destroy();
  }
}

/**
 * Reads every key once through every member, all concurrently. After the load, this shows whether the last acknowledged
 * writes still exist, even on a member that came back late.
 */
export async function readEveryKey(
  options: Pick<LoadOptions, "endpoints" | "clients" | "keys" | "onOperation" | "prefix" | "timeoutMs">,
): Promise<void> {
  const { keys, prefix = "", timeoutMs = 45_000 } = options;
  const agent = new Agent({ keepAlive: true });
  try {
    await Promise.all(
      options.endpoints().map(async (member, index) => {
        for (let number = 0; number < keys; number++) {
          const request: Request = { op: "read", key: `${prefix}k${number}` };
          const invokeNs = nowNs();
          const { outcome } = await exchange(member, request, { agent, timeoutMs });
          options.onOperation({
            ...request,
            ...outcome,
            client: options.clients + index,
            member,
            invokeNs,
            returnNs: nowNs(),
          });
        }
      }),
    );
  } finally {
    agent.destroy();
  }
}

class LoadClient {
  readonly #number: number;
  readonly #random: SeededRandom;
  readonly #agent: Agent;
  readonly #options: LoadOptions;
  readonly #lastSeen = new LastSeen();
  #operations = 0;

  constructor(number: number, random: SeededRandom, agent: Agent, options: LoadOptions) {
    this.#number = number;
    this.#random = random;
    this.#agent = agent;
    this.#options = options;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { thinkMs = 0, failPauseMs = 20 } = this.#options;
    while (!signal.aborted) {
      const operation = await this.#perform(this.#draw());
      this.#lastSeen.learn(operation);
      this.#options.onOperation(operation);
      const restMs = operation.outcome === "fail" ? failPauseMs : thinkMs > 0 ? this.#random.next() * thinkMs : 0;
      if (restMs > 0) await pause(restMs, undefined, { signal }).catch(() => undefined);
    }
  }

  #draw(): Request {
    const { keys, prefix = "" } = this.#options;
    const key = `${prefix}k${this.#random.below(keys)}`;
    const value = `${prefix}${this.#number}-${this.#operations++}`;
    const draw = this.#random.next();
    if (draw < 0.4) return { op: "read", key };
    if (draw < 0.65) return { op: "write", key, value };
    if (draw < 0.96) return { op: "cas", key, value, prevRevision: this.#lastSeen.of(key) };
    const prevRevision = this.#lastSeen.of(key);
    return draw < 0.98 && prevRevision > 0 ? { op: "cad", key, prevRevision } : { op: "delete", key };
  }

  async #perform(request: Request): Promise<Operation> {
    const { retries = 0, prefix = "" } = this.#options;
    const attempts = request.op === "read" ? 1 : retries + 1;
    const idempotencyKey = attempts > 1 ? `${prefix}${this.#number}-${this.#operations}` : undefined;
    const invokeNs = nowNs();
    let doubt: Outcome | undefined;
    for (let attempt = 1; ; attempt++) {
      const member = this.#random.pick(this.#options.endpoints());
      const { outcome, retryable } = await this.#exchange(member, request, idempotencyKey);
      // A definite failure of a retry says nothing about an earlier attempt that may have arrived.
      if (outcome.outcome === "unknown") doubt = outcome;
      if (outcome.outcome === "ok" || !retryable || attempt >= attempts) {
        const final = outcome.outcome === "fail" && doubt !== undefined ? doubt : outcome;
        return { ...request, ...final, client: this.#number, member, invokeNs, returnNs: nowNs() };
      }
    }
  }

  #exchange(member: string, request: Request, idempotencyKey: string | undefined): Promise<Exchanged> {
    return exchange(member, request, {
      agent: this.#agent,
      timeoutMs: this.#options.timeoutMs ?? 2_000,
      idempotencyKey,
    });
  }
}
