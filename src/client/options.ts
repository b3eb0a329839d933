import type { Bytes } from "../api/bytes.ts";
import type { CallOptions } from "./calls.ts";
import type { Guard } from "../api/conditional-write.ts";
import type { Selection } from "../api/selection.ts";
import type { Consistency, LeaseId } from "../api/types.ts";

/** Leave out what you do not need. `undefined` is refused, because an unset variable must not drop a condition. */
export interface WriteOptions extends CallOptions {
  /**
   * Write only if the key's `modRevision` equals this value; 0 means that the key must not exist. Otherwise throws
   * `SYNOD_ERR_PRECONDITION`.
   */
  readonly prevRevision?: number;
  /** Write only while this lock is held. Otherwise throws `SYNOD_ERR_LOCK_LOST`. */
  readonly guard?: Guard;
  /**
   * A repeated write with the same idempotency key is not executed again, whichever client sends it. It returns the
   * first result.
   */
  readonly idempotencyKey?: string;
}

export interface PutOptions extends WriteOptions {
  /** Attaches the key to this lease. The key is deleted when the lease ends. */
  readonly lease?: LeaseId;
}

export interface ReadOptions extends CallOptions {
  readonly consistency?: Consistency;
  /** Read the store as it was at this revision. Throws `SYNOD_ERR_COMPACTED` if that is no longer possible. */
  readonly revision?: number;
}

export interface RangeOptions extends ReadOptions, Selection {
  /** From 1 to 10,000. Default: 100. Large values can reduce the number of items; see `more`. */
  readonly limit?: number;
  /**
   * Return only keys after this one. For the next page, pass the last key of the previous page. Needs the default
   * order.
   */
  readonly after?: Bytes;
}

export type PageOptions = Pick<RangeOptions, "limit" | "revision" | "only" | "consistency" | "timeoutMs">;

export interface WatchOptions {
  /**
   * Begin with all keys that exist, as changes of the type `current`, and continue with every change after that. Cannot
   * be combined with `from`.
   */
  readonly current?: boolean;
  /** Begin with the changes of this revision, not with the next change. */
  readonly from?: number;
  /** Whether each change includes the key's previous record. Default: true. */
  readonly previous?: boolean;
  /** Ends the watch. The loop over it then finishes without an error. */
  readonly signal?: AbortSignal;
}
