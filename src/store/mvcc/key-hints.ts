import { mix } from "../../base/codec/digest.ts";

const BUCKET = 8;
const FIRST_BUCKETS = 128;
/** A hint holds a key's number in its low bits, and six more bits of the key's hash in its high bits. */
const NUMBER_BITS = 26;
const NUMBER_MASK = (1 << NUMBER_BITS) - 1;

export interface NamedKeys {
  /** Whether the key with this number is `key`. The number may be unused or belong to a removed key. */
  isKey(number: number, key: Uint8Array): boolean;
}

/**
 * A cache from key hash to key number, so that most lookups skip the tree search. A hint may be missing or wrong, so
 * the key is always compared. As a result, collisions only cost time, the table can grow by starting over empty, and
 * hints never need to be removed.
 */
export class KeyHints {
  readonly #keys: NamedKeys;
  #slots = new Uint32Array(FIRST_BUCKETS * BUCKET);

  constructor(keys: NamedKeys) {
    this.#keys = keys;
  }

  get bytes(): number {
    return this.#slots.length * 4;
  }

  /** The number of a key, or 0 if there is no hint. */
  find(hash: number, key: Uint8Array): number {
    const slots = this.#slots;
    const start = this.#bucket(hash);
    const tag = hash >>> NUMBER_BITS;
    for (let at = start; at < start + BUCKET; at++) {
      const slot = slots[at] as number;
      if (slot >>> NUMBER_BITS === tag && this.#keys.isKey(slot & NUMBER_MASK, key)) return slot & NUMBER_MASK;
    }
    return 0;
  }

  /** Caches a key number. `keys` is the total key count, which determines when the table grows. */
  add(hash: number, number: number, keys: number): void {
    if (number > NUMBER_MASK) return;
    if (keys * 4 > this.#slots.length * 3) this.#slots = new Uint32Array(this.#slots.length * 2);
    const start = this.#bucket(hash);
    let at = start;
    while (at < start + BUCKET && this.#slots[at] !== 0) at += 1;
    // If the bucket is full, evict another hint.
    if (at === start + BUCKET) at = start + (number % BUCKET);
    this.#slots[at] = (((hash >>> NUMBER_BITS) << NUMBER_BITS) | number) >>> 0;
  }

  #bucket(hash: number): number {
    return (hash & (this.#slots.length / BUCKET - 1)) * BUCKET;
  }
}

/** A 32-bit hash of a key. */
export function hashOf(key: Uint8Array): number {
  const { length } = key;
  let hash = length;
  let at = 0;
  for (; at < length - 3; at += 4) {
    const word =
      (key[at] as number) |
      ((key[at + 1] as number) << 8) |
      ((key[at + 2] as number) << 16) |
      ((key[at + 3] as number) << 24);
    hash = mix(hash, word);
  }
  for (; at < length; at++) hash = mix(hash, key[at] as number);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}
