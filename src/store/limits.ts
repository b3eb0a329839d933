import { LIMITS } from "../base/errors/limits.ts";

/** The maximum key size, in bytes. The minimum is 1. */
export const MAX_KEY_BYTES = LIMITS.keyBytes.value;

/** The largest value, in bytes. */
export const MAX_VALUE_BYTES = LIMITS.valueBytes.value;

/** The maximum length of an idempotency key, in UTF-8 bytes. The minimum is 1. */
export const MAX_IDEMPOTENCY_KEY_BYTES = LIMITS.idempotencyKeyBytes.value;

/**
 * The largest `sessionWindow`. A session with that many results, plus one transaction result, fits in one snapshot
 * record: each result, and each step of a transaction, takes up to 64 bytes.
 */
export const MAX_SESSION_WINDOW = 8192;

/**
 * Bounds on the results that are kept to recognize retries (rule 22, exactly once). All members of a cluster must use
 * the same limits. Otherwise their states diverge.
 */
export interface StateLimits {
  /**
   * The maximum number of idempotency keys. Beyond it, the owner that has most loses its oldest. Each step of a
   * transaction also counts toward the limit.
   */
  readonly maxIdempotencyKeys: number;
  /** An idempotency key expires after this many milliseconds of log time. */
  readonly idempotencyWindowMs: number;
  /** The maximum number of open sessions. Opening another ends the least recently used one. */
  readonly maxSessions: number;
  /** A session ends after this many milliseconds of log time without use. */
  readonly sessionIdleMs: number;
  /**
   * The maximum number of results that one session keeps. A sequence number more than this far above the last
   * acknowledged one is refused as busy. At most 8,192.
   */
  readonly sessionWindow: number;
  /**
   * The maximum number of results across all sessions. Beyond it, the least recently used sessions are evicted. Must be
   * at least `sessionWindow`. Each step of a transaction also counts toward the limit.
   */
  readonly maxSessionResults: number;
  /** The maximum number of leases. Further grants are refused. */
  readonly maxLeases: number;
}

export const DEFAULT_STATE_LIMITS: StateLimits = Object.freeze({
  maxIdempotencyKeys: LIMITS.idempotencyKeys.value,
  idempotencyWindowMs: LIMITS.idempotencyWindowMs.value,
  maxSessions: LIMITS.sessions.value,
  sessionIdleMs: LIMITS.sessionIdleMs.value,
  sessionWindow: LIMITS.sessionWindow.value,
  maxSessionResults: LIMITS.sessionResults.value,
  maxLeases: LIMITS.leases.value,
});
