import { leaseFromText, leaseToText } from "../../store/leases/lease-text.ts";
import { type KeyRecord, type LeaseId, NO_LEASE, type RangeItem, type RangeResult } from "../../store/records.ts";
import type { Format } from "./format.ts";
import type { Namespace } from "./namespace.ts";

/** A key with its value. */
export interface Entry<Value = string> {
  readonly key: string;
  readonly value: Value;
  /** The revision that created the key. */
  readonly createRevision: number;
  /** The revision of the last write. Pass it as `prevRevision` to write only if nobody else has. */
  readonly modRevision: number;
  /** The number of writes since the key was created, counting from 1. */
  readonly version: number;
  /** The id of the lease with which the key is deleted, or null. */
  readonly lease: string | null;
  /** When the last write happened, in milliseconds since 1970 by the leader's clock. Undefined if unknown. */
  readonly timeMs?: number | undefined;
  /** The author of the last write, such as `token:deploy` or `anonymous`. Undefined if unknown. */
  readonly author?: string | undefined;
}

/** The first keys of a range. */
export interface Page<Value = string> {
  /** The store's revision, even when an older one was read. */
  readonly revision: number;
  readonly items: readonly Entry<Value>[];
  /** Whether the limit or the size of the answer cut off further items. */
  readonly more: boolean;
  /** The number of keys in the range, regardless of limit and filter. */
  readonly count: number;
}

/** How a client sees the store. */
export interface View<Value> {
  readonly namespace: Namespace;
  readonly format: Pick<Format<Value>, "decode">;
}

/** Converts a stored record to the caller's `Entry`. Throws `SYNOD_ERR_BAD_VALUE` if it does not fit the format. */
export function entryOf<V>({ namespace, format }: View<V>, storedKey: Uint8Array, record: KeyRecord): Entry<V> {
  const { value, createRevision, modRevision, version, timeMs, author } = record;
  const key = namespace.name(storedKey);
  const lease = record.lease === NO_LEASE ? null : leaseToText(record.lease);
  return { key, value: format.decode(value, key), createRevision, modRevision, version, lease, timeMs, author };
}

/** The lease of an entry as the state machine has it. */
export function leaseIdOf(lease: Entry["lease"]): LeaseId {
  return leaseFromText(lease ?? "") ?? NO_LEASE;
}

export function entriesOf<V>(view: View<V>, items: readonly RangeItem[]): Entry<V>[] {
  return items.map((item) => entryOf(view, item.key, item));
}

const NO_VALUES = { decode: () => undefined as never };

export function pageOf<V>(view: View<V>, { revision, items, more, count }: RangeResult, only?: string): Page<V> {
  const reader = only === undefined ? view : { namespace: view.namespace, format: NO_VALUES };
  return { revision, items: entriesOf(reader, items), more, count };
}
