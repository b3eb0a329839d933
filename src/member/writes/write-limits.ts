import { LIMITS } from "../../base/errors/limits.ts";

/** Limits on the client writes that a member holds. */
export interface WriteLimits {
  /** The maximum number of unanswered writes. Further ones are refused as busy. */
  readonly maxWrites: number;
  readonly maxBytes: number;
  /** The maximum number of commands and bytes in one proposal or forwarded batch. */
  readonly batchCommands: number;
  readonly batchBytes: number;
  /**
   * The maximum bytes of commands sent in one turn, so that large values do not block the event loop (rule 26, bounded
   * work).
   */
  readonly turnBytes: number;
  /**
   * The maximum bytes of small commands that are proposed, or forwarded to one leader, and have no outcome yet. The
   * slowest link must carry them in time. Further writes wait here, where they can still be refused with a known
   * outcome.
   */
  readonly windowBytes: number;
  /** How often log time advances while there are writes. */
  readonly logTimeMs: number;
  /** How often log time advances while there are leases, even without writes. */
  readonly leaseTimeMs: number;
}

export const DEFAULT_WRITE_LIMITS: Omit<WriteLimits, "maxBytes"> = Object.freeze({
  maxWrites: LIMITS.pendingWrites.value,
  batchCommands: 1_024,
  batchBytes: 256 * 1024,
  turnBytes: 1024 * 1024,
  windowBytes: 4 * 1024 * 1024,
  logTimeMs: 1_000,
  leaseTimeMs: 250,
});
