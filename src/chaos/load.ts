import { systemClock } from "../base/system/system-clock.ts";
import { pause } from "../base/time/clock.ts";
import type { PutOptions } from "../client/options.ts";
import type { Client, HeldLock } from "../client/scoped-client.ts";
import { LastSeen } from "../simulation/linearizability/last-seen.ts";
import { isAcknowledgedWrite, type Operation, type Request } from "../simulation/linearizability/operation.ts";
import { GUARDED_KEY, LOCK } from "./checks.ts";
import { drawRequest, overClient, type Send } from "./operations.ts";
import { nowNs } from "./time.ts";

const KEYS_PER_EPOCH = 5;
/** The share of requests that read a key of an earlier epoch, because old writes must persist too. */
const OLD_SHARE = 0.05;
/** The default for a client's longest pause between requests. Eight clients then send about 200 requests a second. */
const REST_MS = 50;
/** A client's pause after a failed request, which avoids a tight loop while a member is down. */
const FAILED_REST_MS = 20;
/**
 * The TTL of the lock that the clients compete for. It is short, so that an outage makes the lock expire while held.
 */
const LOCK_TTL_MS = 3_000;
/** Once in this many acquisitions of the lock, the holder stalls until the lock has expired. */
const STALLS_EVERY = 20;

export interface LoadOptions {
  /** Draws from [0, 1). Tests pass a seeded generator. */
  readonly random?: { next(): number };
  /** The longest rest between two requests of a client. */
  readonly restMs?: number;
}

/** Concurrent clients, and the history of all that they see. `synod chaos` and the fault tests run it. */
export class Load {
  /** The times are `performance.now()` in nanoseconds. */
  readonly operations: Operation[] = [];
  /** When each write was acknowledged, on the same clock. */
  readonly acknowledgedNs: number[] = [];
  /** The writes that await their answer. Others may have seen them, so a check of a running load needs them too. */
  readonly underWay = new Set<Operation>();
  readonly #random: () => number;
  readonly #restMs: number;
  readonly #stop = new AbortController();
  readonly #clients: Promise<void>[] = [];
  #keys = KEYS_PER_EPOCH;
  #values = 0;
  #tenures = 0;

  constructor({ random = { next: Math.random }, restMs = REST_MS }: LoadOptions = {}) {
    this.#random = () => random.next();
    this.#restMs = restMs;
  }

  /** Aborted by `stop`. */
  get signal(): AbortSignal {
    return this.#stop.signal;
  }

  /** Adds a client that repeats `task` until the load stops. The task gets the number of its client. */
  add(task: (number: number) => Promise<unknown>): void {
    const repeat = async (number: number): Promise<void> => {
      while (!this.signal.aborted) await task(number);
    };
    const running = repeat(this.#clients.length);
    // Avoid an unhandled rejection. `stop` throws the task's error later.
    running.catch(() => {});
    this.#clients.push(running);
  }

  /** A task that reads and writes the shared keys, with one request at a time. */
  async work(number: number, send: Send, requests = Infinity): Promise<void> {
    const seen = new LastSeen();
    for (let left = requests; left > 0 && !this.signal.aborted; left--) {
      const operation = await this.record(number, send, this.#draw(seen));
      seen.learn(operation);
      await (operation.outcome === "fail" ? this.#pause(FAILED_REST_MS) : this.#rest());
    }
  }

  #draw(seen: LastSeen): Request {
    const oldKeys = this.#keys - KEYS_PER_EPOCH;
    if (oldKeys > 0 && this.#random() < OLD_SHARE) return { op: "read", key: keyAt(this.#below(oldKeys)) };
    const key = keyAt(oldKeys + this.#below(KEYS_PER_EPOCH));
    return drawRequest(this.#random(), key, this.newValue(), seen.of(key));
  }

  /** A task that takes the lock again and again. It writes under the lock, and also when it no longer holds it. */
  async hold(number: number, client: Client, options: PutOptions): Promise<void> {
    for (; !this.signal.aborted; await this.#rest()) {
      let isStalled = false;
      let writeLate = (): Promise<unknown> => Promise.resolve();
      const work = async (lock: HeldLock): Promise<void> => {
        const value = (): string => `${lock.token} ${number} ${this.newValue()}`;
        writeLate = () => lock.client.put(GUARDED_KEY, value(), options);
        for (let left = 1 + this.#below(19); left > 0 && !lock.signal.aborted; left--) {
          await this.record(number, overClient(lock.client, options), {
            op: "write",
            key: GUARDED_KEY,
            value: value(),
          });
          await this.#rest();
        }
        isStalled = ++this.#tenures % STALLS_EVERY === 0;
        if (!isStalled) return;
        await this.#pause(2 * LOCK_TTL_MS);
        await writeLate();
      };
      const lease = { ttlMs: LOCK_TTL_MS, renewWhile: () => !isStalled };
      await client.withLock(LOCK, work, { ...lease, signal: this.signal }).catch(() => {});
      // Try a write after the lock has ended. If the cluster wrongly accepts it, the checks find it in the history.
      await writeLate().catch(() => {});
    }
  }

  #below(limit: number): number {
    return Math.floor(this.#random() * limit);
  }

  #rest(): Promise<void> {
    return this.#pause(this.#random() * this.#restMs);
  }

  #pause(ms: number): Promise<void> {
    return pause(systemClock, ms, this.signal);
  }

  /** Returns a unique value to write, because the checks identify each write by its value. */
  newValue(): string {
    return String(this.#values++);
  }

  /** Sends a request, and adds it to the history. */
  async record(number: number, send: Send, request: Request): Promise<Operation> {
    const sent = { ...request, member: "any", client: number, invokeNs: nowNs() };
    const open: Operation = { ...sent, outcome: "unknown", code: "under way", returnNs: sent.invokeNs };
    if (request.op !== "read") this.underWay.add(open);
    const operation = { ...sent, ...(await send(request)), returnNs: nowNs() };
    this.underWay.delete(open);
    this.operations.push(operation);
    if (isAcknowledgedWrite(operation)) this.acknowledgedNs.push(operation.returnNs);
    return operation;
  }

  /** Moves on to new keys. The old ones are only read from now on, so a later loss of their values shows. */
  beginEpoch(): void {
    this.#keys += KEYS_PER_EPOCH;
  }

  /** Reads every key through each of `sends`. After the faults, this shows whether the last writes still exist. */
  async readKeys(sends: readonly Send[]): Promise<void> {
    const readAll = async (send: Send, index: number): Promise<void> => {
      for (let key = 0; key < this.#keys; key++)
        await this.record(this.#clients.length + index, send, { op: "read", key: keyAt(key) });
    };
    await Promise.all(sends.map(readAll));
  }

  /** Waits for the requests that are under way. Throws if a task has failed. */
  async stop(): Promise<void> {
    this.#stop.abort();
    await Promise.allSettled(this.#clients);
    await Promise.all(this.#clients);
  }
}

const keyAt = (index: number): string => `register-${index}`;
