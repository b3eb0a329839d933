import type { LeasedKeys } from "./leases/leased-keys.ts";
import type { Lease, LeaseTable } from "./leases/lease-table.ts";
import { PrefixSizes } from "./owners/prefix-sizes.ts";
import { type KeyRecord, type LeaseId, NO_LEASE } from "./records.ts";
import { KEYS_PER_STEP, type Steps } from "./steps.ts";
import type { FrozenStore } from "./mvcc/frozen-store.ts";
import type { KeyStore } from "./mvcc/key-store.ts";
import type { UserList } from "./etcd-users/user-table.ts";

/** The keys, the leases and etcd's users at one moment. Release `store` after use. */
export interface FrozenKeyspace {
  readonly store: FrozenStore;
  /** Sorted by id. */
  readonly leases: Iterable<Lease>;
  readonly auth: UserList;
}

/** The keys together with the leases to which they belong. All writes go through here, so that the two always agree. */
export class Keyspace {
  readonly store: KeyStore;
  readonly leases: LeaseTable;
  readonly prefixSizes: PrefixSizes;
  /** For the metrics. These counts are not replicated, and begin at 0 after a restore. */
  readonly writes = { puts: 0, deletes: 0 };
  readonly #leasedKeys: LeasedKeys;
  /** The implicit leases that have lost a key in the current command. */
  readonly #detached: LeaseId[] = [];

  constructor(store: KeyStore, leases: LeaseTable, leasedKeys: LeasedKeys) {
    this.store = store;
    this.leases = leases;
    this.prefixSizes = new PrefixSizes(store);
    this.#leasedKeys = leasedKeys;
  }

  /** The revision that the current command writes. */
  get writing(): number {
    return this.store.revision + 1;
  }

  put(
    key: Uint8Array,
    value: Uint8Array,
    lease: LeaseId,
  ): { readonly createRevision: number; readonly version: number } {
    this.#detach(key);
    if (lease !== NO_LEASE) this.#leasedKeys.add(lease, key);
    this.prefixSizes.writing(key, value.length);
    this.writes.puts += 1;
    return this.store.put(key, value, lease);
  }

  delete(key: Uint8Array): boolean {
    this.#detach(key);
    this.prefixSizes.writing(key, null);
    const existed = this.store.delete(key);
    if (existed) this.writes.deletes += 1;
    return existed;
  }

  #detach(key: Uint8Array): void {
    // Skip looking up the key's lease in the common case that no key has one.
    if (this.#leasedKeys.size === 0) return;
    const lease = this.current(key)?.lease ?? NO_LEASE;
    if (lease === NO_LEASE) return;
    this.#leasedKeys.delete(lease, key);
    if (this.leases.get(lease)?.implicit === true) this.#detached.push(lease);
  }

  /**
   * Ends the implicit leases that the current command has left without a key. Call it after the command's last write,
   * because a transaction can move a lease from one key to another. It does one step of work, and returns whether more
   * is left.
   */
  endUnusedLeases(): boolean {
    for (let count = 0; count < KEYS_PER_STEP.value; count++) {
      const lease = this.#detached.pop();
      if (lease === undefined) return false;
      if (this.#leasedKeys.firstFrom(lease, "") === null) this.leases.remove(lease);
    }
    return this.#detached.length > 0;
  }

  /** The key's record as the current command sees it, including its own changes. */
  current(key: Uint8Array): KeyRecord | null {
    return this.store.get(key, this.writing);
  }

  /** The first `limit` keys of a lease, ignoring the changes of a partly applied command. */
  keysOf(lease: LeaseId, limit: number, after?: Uint8Array): Uint8Array[] {
    return this.#leasedKeys.committed(lease, limit, after);
  }

  /** Ends a lease: deletes its keys in byte order, in one revision. Returns the number of deleted keys. */
  *end(lease: LeaseId): Steps<number> {
    let deleted = 0;
    for (;;) {
      const keys = this.#leasedKeys.first(lease, this.store.keysPerStep);
      if (keys.length === 0) break;
      for (const key of keys) this.delete(key);
      deleted += keys.length;
      yield;
    }
    this.leases.remove(lease);
    this.store.commit();
    return deleted;
  }
}
