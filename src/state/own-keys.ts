import type { KeyRange } from "./key-range.ts";

/** The keys of locks and scheduled jobs end with this mark. Commands depend on it, so it must never change. */
export const OWN_MARK = "~synod";

/** A range that can leave out synod's own keys. A single key is never left out. */
export interface DataRange extends KeyRange {
  readonly dataOnly?: true;
}

/** Whether synod's client keeps this key for itself. Only the key can tell, because a deletion has no record. */
export function isOwnKey(key: Uint8Array): boolean {
  const start = key.length - OWN_MARK.length;
  if (start <= 0) return false;
  for (let at = 0; at < OWN_MARK.length; at++) if (key[start + at] !== OWN_MARK.charCodeAt(at)) return false;
  return true;
}
