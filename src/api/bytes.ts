import { atLimit } from "../base/limit-reached.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import {
  type Check,
  described,
  type Fields,
  isPlainObject,
  mapped,
  object,
  theOneField,
  wrong,
} from "../base/input/checks.ts";
import { objectSchema, type Schema } from "../base/input/schema.ts";
import { keyFromText } from "../store/key.ts";
import { ALL_KEYS, compareKeys, type KeyRange, keysWithPrefix, oneKey, TO_THE_END } from "../store/key-range.ts";
import { MAX_KEY_BYTES, MAX_VALUE_BYTES } from "../store/limits.ts";

/** A key or a value. A string is encoded as UTF-8. */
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
export const bytesOf: Check<Uint8Array> = (value, path) => {
  if (typeof value === "string") return keyFromText(value);
  if (value instanceof Uint8Array) return value;
  throw wrong(path, "must be a string or a byte array (Uint8Array)");
};

/** Throws `SYNOD_ERR_KEY_LENGTH` if the key is empty or too long. */
export function keyOf(key: unknown, path = "key"): Uint8Array {
  const bytes = bytesOf(key, path);
  if (bytes.length < 1 || bytes.length > MAX_KEY_BYTES)
    throw atLimit("keyBytes", new SynodError("SYNOD_ERR_KEY_LENGTH"));
  return bytes;
}

/** The check for a key: decodes it with the check `bytes`, then checks its length. */
export function keyCheck(bytes: Check<Uint8Array>): Check<Uint8Array> {
  const description = `1 to ${MAX_KEY_BYTES} bytes.`;
  const schema = { ...bytes.schema, title: "Key", description, minLength: 1, properties: { base64: { minLength: 2 } } };
  return described(schema, mapped(bytes, keyOf));
}

/** Throws `SYNOD_ERR_VALUE_TOO_LARGE` if the value is too large. */
export function valueOf(value: unknown): Uint8Array {
  const bytes = bytesOf(value, "value");
  if (bytes.length > MAX_VALUE_BYTES) throw atLimit("valueBytes", new SynodError("SYNOD_ERR_VALUE_TOO_LARGE"));
  return bytes;
}

/** The decoded fields of a `RangeName`, before `rangeOfFields` has checked that they fit together. */
export type RangeFields = Partial<Readonly<Record<"key" | "prefix" | "start" | "end", Uint8Array>>>;

export function rangeFields(bytes: Check<Uint8Array>): Fields<RangeFields> {
  return { key: bytes, prefix: bytes, start: bytes, end: bytes };
}

/** Throws `SYNOD_ERR_BAD_REQUEST` unless the fields name exactly one range, whose end sorts after its start. */
export function rangeOfFields(fields: RangeFields, path: string): KeyRange {
  const kind = theOneField(fields, ["key", "prefix", "start"], path);
  const bytes = fields[kind] as Uint8Array;
  if (kind !== "start" && fields.end !== undefined) throw wrong(path, `has an end, which does not go with a ${kind}`);
  if (kind === "key") return oneKey(keyOf(bytes));
  if (kind === "prefix") return keysWithPrefix(bytes);
  const start = bytes.length === 0 ? ALL_KEYS.start : bytes;
  if (fields.end === undefined) return { start, end: TO_THE_END };
  const end = keyOf(fields.end);
  if (compareKeys(start, end) >= 0) throw wrong(path, "has an end that does not come after its start. Swap the two");
  return { start, end };
}

/** The three forms that `rangeOfFields` accepts, each together with the fields in `more`. */
export function rangeSchemas(bytes: Check<Uint8Array>, more: object = {}): Schema[] {
  const key = keyCheck(bytes);
  return [
    objectSchema({ key, ...more }),
    objectSchema({ prefix: bytes, ...more }),
    objectSchema({ start: bytes, end: key, ...more }, ["start", ...Object.keys(more)]),
  ];
}

const rangeName = object(rangeFields(bytesOf));

/** Converts a `RangeName` or a prefix to a key range. Throws `SYNOD_ERR_BAD_REQUEST`. */
export function rangeOf(name: Bytes | RangeName): KeyRange {
  if (isPlainObject(name)) return rangeOfFields(rangeName(name, "range"), "range");
  return keysWithPrefix(bytesOf(name, "The prefix"));
}
