import { compareKeys, isOneKey, keyAfter } from "../key-range.ts";
import { keptBy } from "../own-keys.ts";
import { type KeyRecord, NO_LEASE } from "../records.ts";
import type { Steps } from "../steps.ts";
import type { Keyspace } from "../keyspace.ts";
import type { Compare, Relation } from "./transaction.ts";

/** Whether all compares hold in the latest committed state. */
export function* allHold(keys: Keyspace, compares: readonly Compare[]): Steps<boolean> {
  for (const compare of compares) {
    const holds = isOneKey(compare)
      ? holdsIn(keys, compare, keys.store.get(compare.start))
      : yield* holdsForRange(keys, compare);
    if (!holds) return false;
  }
  return true;
}

function* holdsForRange(keys: Keyspace, compare: Compare): Steps<boolean> {
  const { store } = keys;
  const only = compare.target === "value" ? {} : ({ only: "keys" } as const);
  let { start } = compare;
  let isEmpty = true;
  for (;;) {
    yield;
    const page = store.page({ start, end: compare.end, revision: 0, limit: store.keysPerStep, ...only });
    const items = keptBy(compare, page.items);
    isEmpty &&= items.length === 0;
    if (!items.every((item) => holdsIn(keys, compare, item))) return false;
    const last = page.items.at(-1);
    if (!page.more || last === undefined) return !isEmpty || holdsFor(compare, null);
    start = keyAfter(last.key);
  }
}

/**
 * Like `holdsFor`, but a fencing token never matches if the key's lease is inherited. Such a lock keeps others out but
 * proves nothing, because the earlier cluster may have given it to a later holder.
 */
function holdsIn({ leases }: Keyspace, compare: Compare, record: KeyRecord | null): boolean {
  if (compare.target === "fencingToken" && leases.get(record?.lease ?? NO_LEASE)?.inherited === true) return false;
  return holdsFor(compare, record);
}

/**
 * Whether a compare holds for one key's record. For a missing key (null), numeric fields count as 0, and a compare of
 * the value never holds.
 */
export function holdsFor(compare: Compare, record: KeyRecord | null): boolean {
  const { target, operand, relation } = compare;
  if (target === "value") return record !== null && relates(compareKeys(record.value, operand), relation);
  if (target === "lease") return relates(order(record?.lease ?? NO_LEASE, operand), relation);
  return relates(order(record?.[target === "fencingToken" ? "createRevision" : target] ?? 0, operand), relation);
}

function order<T extends number | bigint>(left: T, right: T): number {
  return left < right ? -1 : left > right ? 1 : 0;
}

function relates(difference: number, relation: Relation): boolean {
  switch (relation) {
    case "equal":
      return difference === 0;
    case "notEqual":
      return difference !== 0;
    case "greater":
      return difference > 0;
    case "less":
      return difference < 0;
  }
}
