import { mix } from "../digest.ts";

const BUCKET = 8;
const FIRST_BUCKETS = 128;
/** A hint holds a key's number in its low bits, and six more bits of the key's hash in its high bits. */
const NUMBER_BITS = 26;
const NUMBER_MASK = (1 << NUMBER_BITS) - 1;

export interface NamedKeys {
  /** Whether the key with this number is `key`. The number may be that of a key that is gone, or of none. */
  isKey(number: number, key: Uint8Array): boolean;
}

/**
 * Remembers the numbers of keys by their hash, so that most look-ups need no search in the tree. Hints may be missing,
 * and may be wrong: the caller compares the key. So keys that collide cost time but do no harm, growth starts with an
 * empty table, and nobody has to remove a hint.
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

  /** Remembers a number. `keys` is the number of keys, by which the table grows. */
  add(hash: number, number: number, keys: number): void {
    if (number > NUMBER_MASK) return;
    if (keys * 4 > this.#slots.length * 3) this.#slots = new Uint32Array(this.#slots.length * 2);
    const start = this.#bucket(hash);
    let at = start;
    while (at < start + BUCKET && this.#slots[at] !== 0) at += 1;
    // In a full bucket the new hint takes the place of another one.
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
