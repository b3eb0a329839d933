import type { DataRange } from "./own-keys.ts";

/** A lease id: a signed 64-bit integer. `NO_LEASE` means none. */
export type LeaseId = bigint;

export const NO_LEASE: LeaseId = 0n;

/** When a version was written, and by whom. Both are unknown if the state had version 1 then, or it was imported. */
export interface Stamp {
  /** Milliseconds since 1970, by the leader's clock. A later revision can have an earlier time. */
  readonly timeMs?: number | undefined;
  /** The principal that a member verified, such as `token:deploy`, or `expiry` if a lease ran out. */
  readonly author?: string | undefined;
}

/**
 * A key's value and revisions at some revision of the store. `value` is a view whose bytes never change; readers must
 * not write to it.
 */
export interface KeyRecord extends Stamp {
  readonly value: Uint8Array;
  /** The revision that created the key. */
  readonly createRevision: number;
  /** The revision of the last write. */
  readonly modRevision: number;
  /** The number of writes since the key was created, counting from 1. */
  readonly version: number;
  /** The lease that the key belongs to, or `NO_LEASE`. The key is deleted when the lease ends. */
  readonly lease: LeaseId;
}

/** The size of those parts of a record or a deletion that can be long. Limits on messages count it. */
export function payloadOf(version: Partial<Pick<KeyRecord, "value" | "author">> | null | undefined): number {
  return (version?.value?.length ?? 0) + (version?.author?.length ?? 0);
}

export interface RangeItem extends KeyRecord {
  readonly key: Uint8Array;
}

/** Bounds on the revisions of the keys that a range returns. 0 means no bound; the others are inclusive. */
export interface RevisionFilter {
  readonly minModRevision: number;
  readonly maxModRevision: number;
  readonly minCreateRevision: number;
  readonly maxCreateRevision: number;
}

export interface RangeOrder {
  readonly by: "key" | "version" | "createRevision" | "modRevision" | "value";
  readonly descending: boolean;
}

export interface ReadRange extends DataRange {
  /** Treats keys without a lease as absent, and never visits them. It cannot be combined with `dataOnly`. */
  readonly leasedOnly?: true | undefined;
}

export interface RangeQuery extends ReadRange {
  /** Reads the store as it was at this revision; 0 means now. */
  readonly revision: number;
  /** The maximum number of items; 0 means no limit. */
  readonly limit: number;
  /** `keys` omits the values; `count` omits the items entirely. */
  readonly only?: "keys" | "count";
  /** Applied first, followed by `order` and `limit`. Neither changes `count`. */
  readonly filter?: RevisionFilter;
  /** By default, items are sorted by key. */
  readonly order?: RangeOrder;
  /**
   * Skips counting the range's keys, so the result's `count` is meaningless. Counting at a past revision takes a scan,
   * which later pages need not repeat. Neither the client protocol nor a command carries this option.
   */
  readonly skipsCount?: true;
  /**
   * Allows reading a compacted revision that this member still holds in memory. It needs `skipsCount`. Neither the
   * client protocol nor a command carries this option.
   */
  readonly readsHeld?: true;
}

export interface RangeResult {
  /** The store's revision, even when an older one was read. */
  readonly revision: number;
  readonly items: readonly RangeItem[];
  /** Whether `limit` cut off further items. */
  readonly more: boolean;
  /** The total number of keys in the range at that revision, regardless of limit and filter. */
  readonly count: number;
}

/** Stands in for a record that etcd had compacted before its keys were imported. No reader sees it. */
export const FORGOTTEN: KeyRecord = {
  value: new Uint8Array(),
  createRevision: 0,
  modRevision: 0,
  version: 0,
  lease: NO_LEASE,
};

/** The state of a key after one revision changed it. */
export interface KeyVersion {
  readonly key: Uint8Array;
  readonly revision: number;
  /** The key's new record; null if the change deleted the key. */
  readonly record: KeyRecord | null;
}

export interface StoredVersion extends KeyVersion {
  /** The revision of the key's next change, or `Infinity`. */
  readonly replacedAt: number;
}

/** One change of one key. */
export interface Change extends KeyVersion {
  /** The key's record before the change; null if it did not exist, or if that record was compacted. */
  readonly previous: KeyRecord | null;
  /** Only a deletion has this. The stamp of a put is in its record. */
  readonly deletion?: Stamp | undefined;
  /** Set if a watch with `omitsValues` has emptied the values of `record` and `previous`: their total size. */
  readonly omittedBytes?: number | undefined;
}
