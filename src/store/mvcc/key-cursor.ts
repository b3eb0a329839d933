import { keyAfter } from "../key-range.ts";
import { ABSENT, type KeyTree, type LeafPosition } from "./key-tree.ts";

/** Iterates over the keys of a tree in byte order, starting at a given key. */
export class KeyCursor {
  readonly #tree: KeyTree;
  readonly #place: LeafPosition;

  constructor(tree: KeyTree, start: Uint8Array) {
    this.#tree = tree;
    this.#place = tree.seek(start);
  }

  /** The number of the next key, or 0 after the last one. The tree must not have changed since the last call. */
  next(): number {
    return this.#next(false);
  }

  /** Like `next`, but skips deleted keys. */
  nextExisting(): number {
    return this.#next(true);
  }

  /** Call this when the tree may have changed. Continues after `key`, the last key returned. */
  continueAfter(key: Uint8Array): void {
    if (this.#place.epoch !== this.#tree.epoch) this.#tree.seek(keyAfter(key), this.#place);
  }

  #next(existing: boolean): number {
    const place = this.#place;
    while (true) {
      if (existing && place.existing === 0) place.index = place.size;
      while (place.index < place.size) {
        const entry = place.numbers[place.index] as number;
        place.index += 1;
        if (!existing || entry < ABSENT) return (entry & ~ABSENT) >>> 0;
      }
      // After a leaf with only deleted keys, jump to the next leaf with an existing key, because many more may be
      // empty.
      const next =
        existing && place.existing === 0 && place.end !== null ? this.#tree.nextFilledLeaf(place.end) : place.end;
      if (next === null) return 0;
      this.#tree.seek(next, place);
    }
  }
}
