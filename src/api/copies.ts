import type { KeyRecord, RangeItem } from "./types.ts";

/*
 * Values in a response are views into the received message. Callers get copies, because a view would keep the whole
 * message in memory.
 */

export function copyRecord({ value, createRevision, modRevision, version, lease }: KeyRecord): KeyRecord {
  return { value: value.slice(), createRevision, modRevision, version, lease };
}

export function copyItem(item: RangeItem): RangeItem {
  return { key: item.key.slice(), ...copyRecord(item) };
}
