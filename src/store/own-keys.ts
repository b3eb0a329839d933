import { isOneKey, type KeyRange } from "./key-range.ts";
import { byteStringOf } from "./key.ts";

/** The keys of locks and scheduled jobs end with this suffix. */
export const OWN_SUFFIX = "~synod";

/**
 * Matches the keys that synod's client creates: that of a lock's holder or waiter, and a scheduled job's last tick. Any
 * other key is user data, even if it ends in `~synod`. The effect of commands depends on this pattern, so a change
 * needs a new state version.
 */
const OWN_ENDING = /(\/[0-9a-f]{1,16}(-\d{1,9})?|\.last-tick)~synod$/;
const LONGEST_ENDING = 33;

/** Marks a key as one of synod's own. The result must have a form that `isOwnKey` knows. */
export function ownKey(text: string): string {
  return text + OWN_SUFFIX;
}

/** A range that can leave out synod's own keys. A single key is never left out. */
export interface DataRange extends KeyRange {
  readonly dataOnly?: true;
}

/**
 * Whether synod's client created this key for a lock or a scheduled job. The test uses only the key's name, because a
 * deletion has no value or lease to look at.
 */
export function isOwnKey(key: Uint8Array): boolean {
  return suffixEndsAt(key, key.length) && OWN_ENDING.test(byteStringOf(key.subarray(-LONGEST_ENDING)));
}

/** Whether `OWN_SUFFIX` ends at offset `end`. This quick test rules out almost all keys. */
export function suffixEndsAt(bytes: Uint8Array, end: number): boolean {
  const start = end - OWN_SUFFIX.length;
  if (start <= 0) return false;
  for (let at = 0; at < OWN_SUFFIX.length; at++) if (bytes[start + at] !== OWN_SUFFIX.charCodeAt(at)) return false;
  return true;
}

/** Whether the range leaves out a key that lies within its bounds. */
export function leavesOut(range: DataRange, key: Uint8Array): boolean {
  return range.dataOnly === true && isOwnKey(key) && !isOneKey(range);
}

/** The items that the range does not leave out. */
export function keptBy<T extends { readonly key: Uint8Array }>(range: DataRange, items: readonly T[]): readonly T[] {
  return range.dataOnly === true ? items.filter(({ key }) => !leavesOut(range, key)) : items;
}
