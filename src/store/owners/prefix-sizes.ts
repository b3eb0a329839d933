import { quotaBytesOf } from "../../base/limits.ts";
import { byteStringOf, type ByteString } from "../key.ts";
import { keysWithPrefix, rangeAfter } from "../key-range.ts";
import type { Steps } from "../steps.ts";
import type { KeyStore } from "../mvcc/key-store.ts";
import type { ByteQuota } from "./owner.ts";

/** The cache of sizes is cleared beyond this many prefixes. That drops the prefixes of rules that no longer exist. */
const MAX_PREFIXES = 4_096;

/** A key that is written, and the length of its new value; null if it is deleted. */
export interface SizeChange {
  readonly key: Uint8Array;
  readonly valueBytes: number | null;
}

/**
 * The sizes of the prefixes that have a quota: the bytes of their keys and current values. A prefix is measured when a
 * command first names it, and then follows each write. Members differ in which prefixes they know, never in their
 * sizes.
 */
export class PrefixSizes {
  readonly #store: KeyStore;
  readonly #sizes = new Map<ByteString, number>();
  /** The lengths of the known prefixes. A write needs one lookup for each. */
  readonly #lengths = new Set<number>();

  constructor(store: KeyStore) {
    this.#store = store;
  }

  /** Whether these changes would take a prefix above its quota. Those that do not make it larger are always allowed. */
  *exceeds(quotas: readonly ByteQuota[], changes: readonly SizeChange[]): Steps<boolean> {
    // Count each key once, so that deleting a key twice does not subtract its size twice.
    const distinct = new Map(changes.map((change) => [byteStringOf(change.key), change]));
    for (const { prefix, maxBytes } of quotas) {
      const name = byteStringOf(prefix);
      let growth = 0;
      for (const [key, change] of distinct) if (key.startsWith(name)) growth += this.#growthBy(change);
      if (growth > 0 && (this.#sizes.get(name) ?? (yield* this.#measure(prefix))) + growth > maxBytes) return true;
    }
    return false;
  }

  /** Call this before the store writes the key. */
  writing(key: Uint8Array, valueBytes: number | null): void {
    if (this.#sizes.size === 0) return;
    for (const length of this.#lengths) {
      if (length > key.length) continue;
      const name = byteStringOf(key, 0, length);
      const size = this.#sizes.get(name);
      if (size !== undefined) this.#sizes.set(name, size + this.#growthBy({ key, valueBytes }));
    }
  }

  #growthBy({ key, valueBytes }: SizeChange): number {
    const before = this.#store.get(key, this.#store.revision + 1);
    return quotaBytesOf(key, valueBytes) - quotaBytesOf(key, before?.value.length ?? null);
  }

  /** The size of a prefix. It is approximate if keys are written between the steps. */
  *of(prefix: Uint8Array): Steps<number> {
    const known = this.#sizes.get(byteStringOf(prefix));
    if (known !== undefined) return known;
    for (let [range, size] = [keysWithPrefix(prefix), 0]; ; yield) {
      const { items, more } = this.#store.page({ ...range, revision: 0, limit: this.#store.keysPerStep });
      for (const { key, value } of items) size += quotaBytesOf(key, value.length);
      if (!more) return size;
      range = rangeAfter(range, items.at(-1)?.key);
    }
  }

  *#measure(prefix: Uint8Array): Steps<number> {
    const size = yield* this.of(prefix);
    if (this.#sizes.size >= MAX_PREFIXES) {
      this.#sizes.clear();
      this.#lengths.clear();
    }
    this.#sizes.set(byteStringOf(prefix), size);
    this.#lengths.add(prefix.length);
    return size;
  }
}
