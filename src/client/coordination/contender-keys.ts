import { ownKey } from "../../store/own-keys.ts";

/**
 * Gives each contender on a shared lease a key of its own. With the same key, two calls would both hold the lock.
 *
 * Freed keys are reused, because the cluster keeps the history of each key that ever existed until it is compacted.
 */
export class ContenderKeys {
  readonly #taken = new Set<string>();

  get isEmpty(): boolean {
    return this.#taken.size === 0;
  }

  /** Returns a key that begins with `name` and that no other contender has. */
  take(name: string): string {
    let key: string;
    let number = 0;
    do key = ownKey(`${name}-${(number += 1)}`);
    while (this.#taken.has(key));
    this.#taken.add(key);
    return key;
  }

  /** Makes the key available for reuse once it has been deleted. */
  free(key: string): void {
    this.#taken.delete(key);
  }
}
