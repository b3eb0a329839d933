import { badRequest } from "../base/input/checks.ts";
import { isOneKey, type KeyRange } from "../store/key-range.ts";
import { type DataRange, isOwnKey, OWN_SUFFIX } from "../store/own-keys.ts";
import type { OwnKeysOption } from "./options.ts";

/** Leaves synod's own keys out of a range, unless the caller asks for them or names one key. */
export function visible(range: KeyRange, { ownKeys }: OwnKeysOption): DataRange {
  return ownKeys === true || isOneKey(range) ? range : { start: range.start, end: range.end, dataOnly: true };
}

/**
 * Returns a key that the caller wants to write. Without the option `ownKeys`, throws `SYNOD_ERR_BAD_REQUEST` if it
 * looks like one of synod's internal keys, because lists and watches would hide it.
 */
export function writable(key: Uint8Array, { ownKeys }: OwnKeysOption = {}): Uint8Array {
  if (ownKeys === true || !isOwnKey(key)) return key;
  throw badRequest(
    `This key looks like one of synod's own, so lists and watches would leave it out. Choose a key that does not end with ${OWN_SUFFIX}.`,
  );
}
