import { fingerprint, hmac, type Key } from "./key.ts";

interface RingKey {
  readonly key: Key;
  readonly fingerprint: string;
}

/** The most cluster keys accepted at once: `current` and `previous` from the last two reads of the key directory. */
const MAX_KEYS = 4;

/**
 * The keys that a process accepts. For its own requests it uses the first key, which is the newest. The keys from the
 * previous read stay valid, because members read a new key at different times and must be able to talk to each other
 * meanwhile.
 */
export class KeyRing {
  #read: readonly RingKey[];
  #keys: readonly RingKey[];

  /** `keys` has at least one entry, the preferred one first. */
  constructor(keys: readonly Key[]) {
    this.#read = keys.map(ringKey);
    this.#keys = distinct(this.#read);
  }

  /** Replaces the keys with newly read ones. Returns false if nothing changed. */
  update(keys: readonly Key[]): boolean {
    const read = keys.map(ringKey);
    if (sameKeys(read, this.#read)) return false;
    this.#keys = distinct([...read, ...this.#read]);
    this.#read = read;
    return true;
  }

  /** Fingerprints of the accepted keys, the one in use first. */
  get fingerprints(): readonly string[] {
    return this.#keys.map((key) => key.fingerprint);
  }

  /** The HMAC of `text` under the key with that fingerprint, or null if that key is not accepted. */
  proof(name: string, text: Uint8Array): Uint8Array | null {
    const found = this.#keys.find((key) => key.fingerprint === name);
    return found === undefined ? null : hmac(found.key, text);
  }
}

function ringKey(key: Key): RingKey {
  return { key, fingerprint: fingerprint(key) };
}

function distinct(keys: readonly RingKey[]): readonly RingKey[] {
  return keys
    .filter((one, index) => keys.findIndex((other) => other.fingerprint === one.fingerprint) === index)
    .slice(0, MAX_KEYS);
}

function sameKeys(one: readonly RingKey[], other: readonly RingKey[]): boolean {
  return one.length === other.length && one.every((key, index) => key.fingerprint === other[index]?.fingerprint);
}
