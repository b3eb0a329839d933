import { SynodError } from "../errors/synod-error.ts";
import { keyFromText } from "../state/key.ts";
import { ALL_KEYS, type KeyRange, keysWithPrefix, oneKey, TO_THE_END } from "../state/key-range.ts";
import { MAX_KEY_BYTES } from "../state/limits.ts";

/** Text is encoded as UTF-8. Do not modify a byte array before the call has ended. */
export type Bytes = string | Uint8Array;

/**
 * Names a range of keys: one key, all keys with a prefix, or all keys from `start` up to but not including `end`.
 * Without `end`, the range has no upper bound.
 */
export type RangeName =
  | { readonly key: Bytes }
  | { readonly prefix: Bytes }
  | { readonly start: Bytes; readonly end?: Bytes };

/** Throws `SYNOD_ERR_BAD_REQUEST` for anything but a string or byte array, such as a number from untyped JavaScript. */
export function bytesOf(bytes: Bytes): Uint8Array {
  if (typeof bytes === "string") return keyFromText(bytes);
  if (bytes instanceof Uint8Array) return bytes;
  throw new SynodError("SYNOD_ERR_BAD_REQUEST", "Keys and values must be strings or byte arrays (Uint8Array).");
}

/** Throws `SYNOD_ERR_KEY_LENGTH` if the key is empty or too long. */
export function keyOf(key: Bytes): Uint8Array {
  const bytes = bytesOf(key);
  if (bytes.length < 1 || bytes.length > MAX_KEY_BYTES) throw new SynodError("SYNOD_ERR_KEY_LENGTH");
  return bytes;
}

/**
 * Converts a `RangeName` or a prefix to a key range. Throws `SYNOD_ERR_BAD_REQUEST` if the end does not sort after the
 * start.
 */
export function rangeOf(name: Bytes | RangeName): KeyRange {
  if (typeof name === "string" || name instanceof Uint8Array) return keysWithPrefix(bytesOf(name));
  if ("key" in name) return oneKey(keyOf(name.key));
  if ("prefix" in name) return keysWithPrefix(bytesOf(name.prefix));
  const start = bytesOf(name.start);
  const from = start.length === 0 ? ALL_KEYS.start : start;
  if (name.end === undefined) return { start: from, end: TO_THE_END };
  const end = keyOf(name.end);
  if (Buffer.compare(from, end) >= 0)
    throw new SynodError("SYNOD_ERR_BAD_REQUEST", "The end of the range does not come after its start. Swap the two.");
  return { start: from, end };
}
