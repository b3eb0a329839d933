import { assert } from "../../base/codec/assert.ts";
import { DecodeError } from "../../base/codec/byte-reader.ts";
import { MAX_KEY_BYTES, MAX_VALUE_BYTES } from "../limits.ts";

/**
 * The memory layout of a version, by word offset from its address:
 *
 *     0  its id                      4  revision, low 32 bits
 *     1  the number of its key       5  revision, high 21 bits; length of the key, high 3 bits; flags
 *     2  id of the next version      6  length of the key, low 11 bits; length of the value, 21 bits
 *     3  position in the log of changes, low 32 bits
 *
 * Then come the bytes of the key and the value, padded to a word boundary. If the flag `DETAILED` is set, the create
 * revision and the version follow (two words each), then the ids of the previous version and the last skip target. If
 * `LEASED` is set, the lease follows (two words). If `STAMPED` is set, the time follows (two words), and the number of
 * the author, or 0. So a key that was written once takes 40 bytes on top of its key and value.
 */
export const ID = 0;
export const KEY = 1;
export const NEXT = 2;
export const POSITION = 3;
export const REVISION = 4;
export const FLAGS = 5;
export const SIZES = 6;
export const HEADER = 7;
/** Word offsets of the details, which follow the key and the value. */
export const CREATE_REVISION = 0;
export const VERSION = 2;
export const PREVIOUS = 4;
export const SKIP_POINTER = 5;
export const DETAILS = 6;
export const STAMP_WORDS = 3;

export const WORD = 2 ** 32;
/** The mask for the high word of a 53-bit number. */
export const HIGH_BITS = 0x1fffff;
export const STAMPED = 1 << 27;
export const KEPT = 1 << 28;
export const LEASED = 1 << 29;
export const DETAILED = 1 << 30;
export const DELETED = 1 << 31;
/** The high bits of the key's length in `FLAGS`, and how far they are shifted. */
const LONG_KEY = 7 << 21;
const LONG_KEY_SHIFT = 10;
/** The bits of a version's `FLAGS` word that must be 0 in a valid snapshot. */
const UNUSED = ~(HIGH_BITS | LONG_KEY | STAMPED | LEASED | DETAILED | DELETED);

/** A time has up to 48 bits, so that it is a valid date. */
const MAX_HIGH_TIME = 0xffff;

const VALUE_BITS = 21;
const VALUE_MASK = (1 << VALUE_BITS) - 1;

/** Packs the key and value lengths into the `SIZES` word. */
export function sizesOf(keyBytes: number, valueBytes: number): number {
  assert(keyBytes <= MAX_KEY_BYTES && valueBytes <= MAX_VALUE_BYTES, "keys and values are within their limits");
  return ((keyBytes << VALUE_BITS) | valueBytes) >>> 0;
}

/** The part of a key's length that belongs in `FLAGS`, because `SIZES` has no room for it. */
export function flagsOf(keyBytes: number): number {
  return (keyBytes << LONG_KEY_SHIFT) & LONG_KEY;
}

export function keyBytesOf(sizes: number, flags: number): number {
  return (sizes >>> VALUE_BITS) | ((flags & LONG_KEY) >>> LONG_KEY_SHIFT);
}

export function valueBytesOf(sizes: number): number {
  return sizes & VALUE_MASK;
}

/** Where the details or the lease of a version begin, counted from its address. */
export function tailOf(sizes: number, flags: number): number {
  return HEADER + ((keyBytesOf(sizes, flags) + (sizes & VALUE_MASK) + 3) >>> 2);
}

/** The total length of a version in words, given its tail offset and flags. */
export function lengthOf(tail: number, flags: number): number {
  const stamp = (flags & STAMPED) === 0 ? 0 : STAMP_WORDS;
  return tail + ((flags & DETAILED) === 0 ? 0 : DETAILS) + ((flags & LEASED) === 0 ? 0 : 2) + stamp;
}

/**
 * The length of the snapshot version at `start`. In a snapshot, a version begins with its position word. Throws
 * `DecodeError` if the version extends past `end` or has invalid fields.
 */
export function checkedLength(words: Uint32Array, start: number, end: number): number {
  const fields = start - POSITION;
  const flags = words[fields + FLAGS] ?? 0;
  const sizes = words[fields + SIZES] ?? 0;
  const tail = tailOf(sizes, flags);
  const length = lengthOf(tail, flags) - POSITION;
  const isDeletion = (flags & DELETED) !== 0;
  const keyBytes = keyBytesOf(sizes, flags);
  const isPossible =
    keyBytes > 0 && keyBytes <= MAX_KEY_BYTES && (flags & UNUSED) === 0 && !(isDeletion && valueBytesOf(sizes) > 0);
  if (length > end - start || !isPossible || ((flags & DETAILED) !== 0 && !hasDetails(words, fields + tail)))
    throw new DecodeError("the store has an impossible version");
  if ((flags & STAMPED) !== 0 && (words[start + length - 2] as number) > MAX_HIGH_TIME)
    throw new DecodeError("a version in the store has an impossible time");
  return length;
}

/** Whether the create revision and the version number stored at `start` each fit in 53 bits. */
function hasDetails(words: Uint32Array, start: number): boolean {
  return (
    (words[start + CREATE_REVISION + 1] as number) <= HIGH_BITS && (words[start + VERSION + 1] as number) <= HIGH_BITS
  );
}
