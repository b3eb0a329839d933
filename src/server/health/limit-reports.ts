import type { Logger } from "pino";
import type { ClientLimit, MemberMetrics } from "../metrics/metrics.ts";

/** During a flood, log at most one line per interval. */
const QUIET_MS = 10_000;

const MESSAGES: Readonly<Record<ClientLimit, string>> = {
  connections:
    "clients have reached this member's connection limit; silent and idle ones are closed, and new requests refused",
  memory:
    "clients have reached their memory limit with connections, watches, unfinished requests or unread responses; the client that holds the most is refused or closed",
  files:
    "too many open files; the log waits until one is closed. Raise the limit of open files, or close client connections",
};

/** Counts how often a limit is reached, and logs it: the first time, and then at most every ten seconds. */
export class LimitReports {
  readonly #log: Logger;
  readonly #nowMs: () => number;
  #metrics: MemberMetrics | null = null;
  readonly #loggedAtMs = new Map<ClientLimit, number>();

  constructor(log: Logger, nowMs: () => number) {
    this.#log = log;
    this.#nowMs = nowMs;
  }

  /** Starts reporting the counts to `metrics`. The member's folder is opened before it has metrics. */
  attach(metrics: MemberMetrics): void {
    this.#metrics = metrics;
  }

  report(limit: ClientLimit): void {
    this.#metrics?.limitReached(limit);
    const nowMs = this.#nowMs();
    if (nowMs - (this.#loggedAtMs.get(limit) ?? -Infinity) < QUIET_MS) return;
    this.#loggedAtMs.set(limit, nowMs);
    this.#log.warn({ limit }, MESSAGES[limit]);
  }
}
