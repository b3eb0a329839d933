import { type KeyRange, oneKey } from "./key-range.ts";
import type { LeaseId, RangeItem, RangeQuery, RangeResult, Stamp } from "./records.ts";

/** A read-only query of the state. */
export type Query =
  | ({ readonly type: "range" } & RangeQuery)
  /**
   * A lease and its remaining TTL. If `keys` is set, also the keys attached to it. `after` continues a list that had
   * `more`. For keys, it works only inside a member: the client protocol does not carry it.
   */
  | { readonly type: "lease"; readonly id: LeaseId; readonly keys: boolean; readonly after?: Uint8Array }
  | { readonly type: "leases"; readonly after?: LeaseId }
  /** The remaining time of keys that were put with a TTL. */
  | { readonly type: "ttls"; readonly keys: readonly Uint8Array[] }
  /** The bytes under a prefix, as quotas count them. */
  | { readonly type: "size"; readonly prefix: Uint8Array }
  /** The deletion of a key that does not exist at `revision`. 0 means now. */
  | { readonly type: "deletion"; readonly key: Uint8Array; readonly revision: number }
  | HistoryQuery
  | LocksQuery;

/** Asks which revision the store had at `timeMs`, and how much of a range's history each author has caused. */
export interface HistoryQuery extends KeyRange {
  readonly type: "history";
  readonly timeMs: number;
}

export interface HistorySurvey {
  readonly revision: number;
  /** The oldest revision that can be read. */
  readonly oldest: number;
  /** The time of the oldest change that has one. */
  readonly firstMs: number | undefined;
  /** The last revision whose time is at most the query's. 0 if there is none. */
  readonly lastEarlier: number;
  /** The first revision with a later time, or else the next one. It is below `lastEarlier` if a clock went back. */
  readonly firstLater: number;
  /** The memory of the versions that each author has replaced or deleted, the largest first. */
  readonly authors: readonly (Pick<Stamp, "author"> & { readonly bytes: number })[];
}

export interface Deletion extends Stamp {
  readonly revision: number;
}

/** The locks whose whole queue lies under `prefix`. `limit` counts contenders, and the `revision` 0 means now. */
export interface LocksQuery extends Pick<RangeQuery, "revision" | "limit"> {
  readonly type: "locks";
  readonly prefix: Uint8Array;
  /** Lists only the holders and the first waiters of each lock, and only the start of their values. */
  readonly brief: boolean;
  /** The `next` of the previous page: the key at which the scan goes on, and the place in that key's queue. */
  readonly from?: { readonly start: Uint8Array; readonly skip: number };
}

/** Since when a contender waits or holds, as far as the history tells. In milliseconds since 1970. */
export interface Tenure {
  /** When it joined the queue. */
  readonly joinedMs?: number | undefined;
  /** When a holder's turn came. */
  readonly heldSinceMs?: number | undefined;
  /** Set if the turn is compacted. It came at `heldSinceMs` or earlier. */
  readonly orEarlier?: true | undefined;
}

export interface ListedContender extends Pick<RangeItem, "key" | "value" | "lease" | "author">, Tenure {
  readonly token: number;
  /** The contender's index in its queue, and the length of that queue. */
  readonly place: number;
  readonly count: number;
  /** The lease's remaining time now, not at the page's revision. 0 if it has ended since. */
  readonly remainingMs: number;
}

/** The contenders of some locks at `revision`, queue by queue. Even an empty page can have a next one. */
export interface LocksPage {
  readonly revision: number;
  readonly contenders: readonly ListedContender[];
  readonly next: NonNullable<LocksQuery["from"]> | null;
}

export interface LeaseStatus {
  readonly id: LeaseId;
  readonly ttlMs: number;
  /** The time until the lease ends unless it is renewed, in milliseconds of log time. */
  readonly remainingMs: number;
}

export type QueryResult =
  | ({ readonly type: "range" } & RangeResult)
  /**
   * `lease` is null if there is no such lease. `keys` is empty unless they were asked for. `more`: the lease has more
   * keys than fit in one response.
   */
  | {
      readonly type: "lease";
      readonly revision: number;
      readonly lease: LeaseStatus | null;
      readonly keys: readonly Uint8Array[];
      readonly more: boolean;
    }
  /** `more`: there are more leases than fit in one response. */
  | {
      readonly type: "leases";
      readonly revision: number;
      readonly leases: readonly LeaseStatus[];
      readonly more: boolean;
    }
  /** For each key, in milliseconds. Null if the key is missing, has no lease, or is on a granted one. */
  | { readonly type: "ttls"; readonly revision: number; readonly remainingMs: readonly (number | null)[] }
  | { readonly type: "size"; readonly revision: number; readonly bytes: number }
  /** Null if the key exists, never existed, or if its deletion is compacted. */
  | { readonly type: "deletion"; readonly revision: number; readonly deletion: Deletion | null }
  | ({ readonly type: "history" } & HistorySurvey)
  | ({ readonly type: "locks" } & LocksPage);

/** The query for one key. Its result has one item, or none if there is no such key. */
export function getQuery(key: Uint8Array, revision = 0): Query & { readonly type: "range" } {
  return { type: "range", ...oneKey(key), revision, limit: 1 };
}
