import { backOffMs } from "../../base/time/back-off.ts";
import type { Cancel, Clock } from "../../base/time/clock.ts";
import { namespaceIn } from "../resource/names.ts";

export interface WorkQueueOptions {
  readonly clock: Clock;
  /** How many keys are processed at the same time. */
  readonly concurrency: number;
  /** How many keys of one namespace are processed at the same time. */
  readonly perNamespace: number;
  /** Processes one key. Resolves with the milliseconds until it is due again, or null to wait for the next `add`. */
  readonly work: (key: string) => Promise<number | null>;
  readonly onError: (key: string, error: unknown) => void;
}

const BACK_OFF = { firstMs: 250, mostMs: 30_000 };
/** The longest back-off of a key that was added again during its failed attempt. */
const RE_ADDED_MS = 1_000;

/**
 * A queue of keys to process. A key is queued at most once and never processed concurrently with itself. If it is added
 * while it is being processed, it is processed again afterward. Failures are retried with exponential back-off. The
 * length is bounded by the number of distinct keys.
 */
export class WorkQueue {
  readonly #options: WorkQueueOptions;
  readonly #waiting = new Set<string>();
  readonly #working = new Map<string, Promise<void>>();
  /** Keys that were added while they were being processed. */
  readonly #again = new Set<string>();
  readonly #later = new Map<string, Cancel>();
  readonly #failures = new Map<string, number>();
  #running = false;

  constructor(options: WorkQueueOptions) {
    this.#options = options;
  }

  /** The number of keys ready to be processed, excluding keys in progress or scheduled for later. */
  get depth(): number {
    return this.#waiting.size;
  }

  get working(): number {
    return this.#working.size;
  }

  start(): void {
    this.#running = true;
    this.#fill();
  }

  /** Clears the queue and resolves once no key is being processed. The queue can be started again. */
  async stop(): Promise<void> {
    this.#running = false;
    this.#waiting.clear();
    this.#again.clear();
    this.#failures.clear();
    for (const cancel of this.#later.values()) cancel();
    this.#later.clear();
    await Promise.all(this.#working.values());
  }

  add(key: string): void {
    if (!this.#running) return;
    this.#later.get(key)?.();
    this.#later.delete(key);
    if (this.#working.has(key)) this.#again.add(key);
    else this.#waiting.add(key);
    this.#fill();
  }

  /** Adds the key after `delayMs` milliseconds, unless it is added earlier. */
  #addLater(key: string, delayMs: number): void {
    if (!this.#running) return;
    const cancel = this.#options.clock.schedule(delayMs, () => this.add(key));
    this.#later.set(key, cancel);
  }

  #fill(): void {
    for (const key of this.#waiting) {
      if (!this.#running || this.#working.size >= this.#options.concurrency) return;
      const own = [...this.#working.keys()].filter((other) => namespaceIn(other) === namespaceIn(key));
      if (own.length >= this.#options.perNamespace) continue;
      this.#waiting.delete(key);
      this.#working.set(key, this.#work(key));
    }
  }

  async #work(key: string): Promise<void> {
    const { work, onError } = this.#options;
    try {
      const delayMs = await work(key);
      this.#working.delete(key);
      this.#failures.delete(key);
      if (this.#again.delete(key)) this.add(key);
      else if (delayMs !== null) this.#addLater(key, delayMs);
    } catch (error) {
      this.#working.delete(key);
      onError(key, error);
      this.#retry(key);
    }
    this.#fill();
  }

  /**
   * A key that was re-added during a failed attempt also waits, because the attempt itself may have caused the add. But
   * it waits only briefly, because the add may just as well report an election.
   */
  #retry(key: string): void {
    if (!this.#running) return;
    const { clock } = this.#options;
    const mostMs = this.#again.delete(key) ? RE_ADDED_MS : BACK_OFF.mostMs;
    const failures = (this.#failures.get(key) ?? 0) + 1;
    this.#failures.set(key, failures);
    this.#addLater(key, backOffMs({ ...BACK_OFF, mostMs }, failures, clock.random()));
  }
}
