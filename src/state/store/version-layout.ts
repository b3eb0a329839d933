import { assert } from "../../codec/assert.ts";
import { DecodeError } from "../../codec/byte-reader.ts";
import { MAX_KEY_BYTES, MAX_VALUE_BYTES } from "../limits.ts";

/**
 * The words of a version, at its address:
 *
 *     0  its id                      4  revision, low 32 bits
 *     1  the number of its key       5  revision, high 21 bits, and flags
 *     2  id of the next version      6  length of the key (11 bits) and of the value (21 bits), in bytes
 *     3  position in the log of changes, low 32 bits
 *
 * Then come the bytes of the key and the value, up to a full word. If the flag `DETAILED` is set, create revision and
 * version follow with two words each, and the ids of the previous version and the last landmark. If `LEASED` is set,
 * the lease follows with two words. So a key that was written once takes 28 bytes on top of its key and value.
 */
export const ID = 0;
export const KEY = 1;
export const NEXT = 2;
export const POSITION = 3;
export const REVISION = 4;
export const FLAGS = 5;
export const SIZES = 6;
export const HEADER = 7;
/** After the bytes of the key and the value. */
export const CREATE_REVISION = 0;
export const VERSION = 2;
export const PREVIOUS = 4;
export const LANDMARK = 5;
export const DETAILS = 6;

export const WORD = 2 ** 32;
/** The bits of a number's second word. */
export const HIGH_BITS = 0x1fffff;
export const KEPT = 1 << 28;
export const LEASED = 1 << 29;
export const DETAILED = 1 << 30;
export const DELETED = 1 << 31;
/** These are 0 in a snapshot. */
const UNUSED = ~(HIGH_BITS | LEASED | DETAILED | DELETED);

const VALUE_BITS = 21;
const VALUE_MASK = (1 << VALUE_BITS) - 1;

/** The word `SIZES`. */
export function sizesOf(keyBytes: number, valueBytes: number): number {
  assert(keyBytes <= MAX_KEY_BYTES && valueBytes <= MAX_VALUE_BYTES, "keys and values are within their limits");
  return ((keyBytes << VALUE_BITS) | valueBytes) >>> 0;
}

export function keyBytesOf(sizes: number): number {
  return sizes >>> VALUE_BITS;
}

export function valueBytesOf(sizes: number): number {
  return sizes & VALUE_MASK;
}

/** Where the details or the lease of a version begin, counted from its address. */
export function tailOf(sizes: number): number {
  return HEADER + (((sizes >>> VALUE_BITS) + (sizes & VALUE_MASK) + 3) >>> 2);
}

/** The words of a version with this tail. */
export function lengthOf(tail: number, flags: number): number {
  return tail + ((flags & DETAILED) === 0 ? 0 : DETAILS) + ((flags & LEASED) === 0 ? 0 : 2);
}

/**
 * The length of a version in a snapshot, where it begins with its position, at `start`. Throws `DecodeError` unless all
 * of it is before `end` and could have been written.
 */
export function checkedLength(words: Uint32Array, start: number, end: number): number {
  const fields = start - POSITION;
  const flags = words[fields + FLAGS] ?? 0;
  const sizes = words[fields + SIZES] ?? 0;
  const tail = tailOf(sizes);
  const length = lengthOf(tail, flags) - POSITION;
  const isDeletion = (flags & DELETED) !== 0;
  const isPossible = keyBytesOf(sizes) > 0 && (flags & UNUSED) === 0 && !(isDeletion && valueBytesOf(sizes) > 0);
  if (length > end - start || !isPossible || ((flags & DETAILED) !== 0 && !hasDetails(words, fields + tail)))
    throw new DecodeError("the store has an impossible version");
  return length;
}

/** Whether the numbers in the details at `start` have at most 53 bits. */
function hasDetails(words: Uint32Array, start: number): boolean {
  return (
    (words[start + CREATE_REVISION + 1] as number) <= HIGH_BITS && (words[start + VERSION + 1] as number) <= HIGH_BITS
  );
}
