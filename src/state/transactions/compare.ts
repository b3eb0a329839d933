import { compareKeys, isOneKey, keyAfter } from "../key-range.ts";
import { type KeyRecord, NO_LEASE } from "../records.ts";
import type { Steps } from "../steps.ts";
import type { KeyStore } from "../store/key-store.ts";
import type { Compare, Relation } from "./transaction.ts";

/** Whether all compares hold in the latest committed state. */
export function* allHold(store: KeyStore, compares: readonly Compare[]): Steps<boolean> {
  for (const compare of compares) {
    const holds = isOneKey(compare)
      ? holdsFor(compare, store.get(compare.start))
      : yield* holdsForRange(store, compare);
    if (!holds) return false;
  }
  return true;
}

function* holdsForRange(store: KeyStore, compare: Compare): Steps<boolean> {
  const only = compare.target === "value" ? {} : ({ only: "keys" } as const);
  let { start } = compare;
  for (;;) {
    yield;
    const page = store.page({ start, end: compare.end, revision: 0, limit: store.keysPerStep, ...only });
    if (page.items.length === 0 && start === compare.start) return holdsFor(compare, null);
    if (!page.items.every((item) => holdsFor(compare, item))) return false;
    const last = page.items.at(-1);
    if (!page.more || last === undefined) return true;
    start = keyAfter(last.key);
  }
}

/** For a missing key, every numeric field is 0 and there is no value to compare. */
export function holdsFor(compare: Compare, record: KeyRecord | null): boolean {
  const { target, operand, relation } = compare;
  if (target === "value") return record !== null && relates(compareKeys(record.value, operand), relation);
  if (target === "lease") return relates(order(record?.lease ?? NO_LEASE, operand), relation);
  return relates(order(record?.[target] ?? 0, operand), relation);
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
