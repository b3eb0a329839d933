import { bound } from "../../../base/codec/bound.ts";
import { LIMITS } from "../../../base/limits.ts";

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
}

const MAX_WRITES = bound("pendingWrites", LIMITS.pendingWrites.value, 4);
const BATCH_COMMANDS = bound("batchCommands", 1_024);
const BATCH_BYTES = bound("batchBytes", 256 * 1024);
const TURN_BYTES = bound("turnBytes", 1024 * 1024);
const WINDOW_BYTES = bound("writeWindowBytes", 4 * 1024 * 1024, 500);

export function defaultWriteLimits(maxBytes: number): WriteLimits {
  return {
    maxWrites: MAX_WRITES.value,
    maxBytes,
    batchCommands: BATCH_COMMANDS.value,
    batchBytes: BATCH_BYTES.value,
    turnBytes: TURN_BYTES.value,
    windowBytes: WINDOW_BYTES.value,
  };
}
