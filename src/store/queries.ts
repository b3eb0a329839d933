import { oneKey } from "./key-range.ts";
import type { LeaseId, RangeQuery, RangeResult } from "./records.ts";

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
  | { readonly type: "ttls"; readonly keys: readonly Uint8Array[] };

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
  | { readonly type: "ttls"; readonly revision: number; readonly remainingMs: readonly (number | null)[] };

/** The query for one key. Its result has one item, or none if there is no such key. */
export function getQuery(key: Uint8Array, revision = 0): Query & { readonly type: "range" } {
  return { type: "range", ...oneKey(key), revision, limit: 1 };
}
