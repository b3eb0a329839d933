import { LIMITS } from "../base/limits.ts";
import { DEFAULT_SESSION_LIMITS, type SessionLimits } from "../engine/state/deduplication/session-limits.ts";

/** The maximum key size, in bytes. The minimum is 1. */
export const MAX_KEY_BYTES = LIMITS.keyBytes.value;

/** The largest value, in bytes. */
export const MAX_VALUE_BYTES = LIMITS.valueBytes.value;

/** The maximum length of an idempotency key, in UTF-8 bytes. The minimum is 1. */
export const MAX_IDEMPOTENCY_KEY_BYTES = LIMITS.idempotencyKeyBytes.value;

/**
 * Bounds on the results that are kept to recognize retries (rule 22, exactly once). All members of a cluster must use
 * the same limits. Otherwise their states diverge.
 */
export interface StateLimits extends SessionLimits {
  /**
   * The maximum number of idempotency keys. Each owner gets a share. Each step of a transaction also counts toward the
   * limit.
   */
  readonly maxIdempotencyKeys: number;
  /** An idempotency key expires after this many milliseconds of log time. */
  readonly idempotencyWindowMs: number;
}

export const DEFAULT_STATE_LIMITS: StateLimits = Object.freeze({
  maxIdempotencyKeys: LIMITS.idempotencyKeys.value,
  idempotencyWindowMs: LIMITS.idempotencyWindowMs.value,
  ...DEFAULT_SESSION_LIMITS,
});
