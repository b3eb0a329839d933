import type { Logger } from "pino";
import { AsyncLocalStorage } from "node:async_hooks";
import { type LimitName, OTHER_LIMITS, onLimitReached } from "../../base/limit-reached.ts";
import { LIMITS } from "../../base/limits.ts";
import type { MemberMetrics } from "./metrics.ts";

/** The least time between two log lines about reaching the same limit. */
const QUIET_MS = 10_000;

/** The log message for each limit. It does not give the limit's value, because options can raise some of them. */
const MESSAGES: Readonly<Record<string, string>> = {
  ...Object.fromEntries(
    Object.entries(LIMITS).map(([name, { what }]) => [
      name,
      `clients have reached the limit "${what}" of docs/reference/limits.md`,
    ]),
  ),
  ...OTHER_LIMITS,
};

/**
 * Tells which member's work is running, if several members share a thread. Timers and promises inherit it from the code
 * that made them.
 */
const owner = new AsyncLocalStorage<LimitReports>();

/** Counts how often a limit is reached, and logs it: the first time, and then at most every ten seconds. */
export class LimitReports {
  readonly #log: Logger;
  readonly #nowMs: () => number;
  #metrics: MemberMetrics | null = null;
  readonly #loggedAtMs = new Map<LimitName, number>();
  readonly #sharesThread: boolean;
  #unsubscribe = (): void => {};

  constructor(log: Logger, nowMs: () => number, sharesThread = false) {
    this.#sharesThread = sharesThread;
    this.#log = log;
    this.#nowMs = nowMs;
  }

  /** Starts reporting the counts to `metrics`. The member's directory is opened before it has metrics. */
  attach(metrics: MemberMetrics): void {
    this.#metrics = metrics;
  }

  /** Reports the limits that this member's work reaches from now on. */
  start(): void {
    this.#unsubscribe = onLimitReached((limit) => {
      if (!this.#sharesThread || owner.getStore() === this) this.report(limit);
    });
  }

  stop(): void {
    this.#unsubscribe();
  }

  /** Counts `task`, and all that it starts, as this member's work. */
  within<T>(task: () => T): T {
    return this.#sharesThread ? owner.run(this, task) : task();
  }

  report(limit: LimitName): void {
    this.#metrics?.limitReached(limit);
    const nowMs = this.#nowMs();
    if (nowMs - (this.#loggedAtMs.get(limit) ?? -Infinity) < QUIET_MS) return;
    this.#loggedAtMs.set(limit, nowMs);
    this.#log.warn({ limit }, MESSAGES[limit]);
  }
}
