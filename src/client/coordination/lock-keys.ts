import { leaseToText } from "../../api/lease-text.ts";
import { keyToText } from "../../store/key.ts";
import { type LeaseId, NO_LEASE } from "../../store/records.ts";
import { ownKey } from "../own-keys.ts";

/**
 * The name of the lock that `key` holds or waits for; null if it is not a lock key. A lock key is `NAME/LEASE_ID`, to
 * which synod's client appends `~synod`. etcd's clients write the id as signed hex or as decimal. If `lease` is given,
 * the id must match it. Otherwise only the form of the key is checked.
 */
export function lockNameOf(key: Uint8Array | string, lease?: LeaseId): string | null {
  if (lease === NO_LEASE) return null;
  const text = typeof key === "string" ? key : (keyToText(key) ?? "");
  const [, name = null, id] = /^(.+)\/(-?[0-9a-f]+)(?:(?:-\d+)?~synod)?$/s.exec(text) ?? [];
  if (lease === undefined) return name;
  return id === leaseToText(lease) || id === lease.toString(16) || id === String(lease) ? name : null;
}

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
