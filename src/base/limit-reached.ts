import type { LIMITS } from "./limits.ts";

/**
 * The limits that are not in `LIMITS`, because they depend on the machine or on settings. Each maps to the message that
 * a member logs when the limit is reached.
 */
export const OTHER_LIMITS = {
  connections: "clients have reached this member's connection limit; silent ones are closed, and new requests refused",
  memory:
    "clients have reached their memory limit with connections, watches, unfinished requests or unread responses; the client that holds the most is refused or closed",
  files:
    "too many open files; the log waits until one is closed. Raise the limit of open files, or close client connections",
  ruleBytes: "a client has reached the maxBytes of its access rule; writes that add more are refused",
  ruleLeases: "a client has reached the maxLeases of its access rule; further leases are refused",
  leaseBytes:
    "the leases or TTLs of a client take as much memory as the maxBytes of its access rule; further ones are refused",
  ruleWatches: "a client has reached the maxWatches of its access rule; further watches are refused",
  etcdQuota:
    "the keys have reached --quota-backend-bytes, or the alarm NOSPACE is raised; writes that add more are refused",
};

export type LimitName = keyof typeof LIMITS | keyof typeof OTHER_LIMITS;

type Listener = (limit: LimitName) => void;

// The listeners of `onLimitReached`. They are global, so that code that enforces a limit needs no logger or metrics.
// `LimitReports` works out which member reached the limit.
const listeners = new Set<Listener>();

/** Calls `listener` whenever a limit is reached. Returns a function that unsubscribes. */
export function onLimitReached(listener: Listener): () => void {
  listeners.add(listener);
  return () => void listeners.delete(listener);
}

/** Reports that a limit has refused or ended a client's work. A routine eviction that fails no call does not count. */
export function limitReached(limit: LimitName): void {
  for (const listener of listeners) listener(limit);
}

/** Calls `limitReached` and returns `outcome`, for use in an expression: `throw atLimit("keyBytes", error)`. */
export function atLimit<const T>(limit: LimitName, outcome: T): T {
  limitReached(limit);
  return outcome;
}
