import { DecodeError } from "../../base/codec/byte-reader.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { MIN_TTL_MS } from "../../base/limits.ts";
import { ALL_KEYS } from "../../store/key-range.ts";
import { DEFAULT_STATE_LIMITS, MAX_KEY_BYTES, MAX_VALUE_BYTES } from "../../store/limits.ts";
import { FORGOTTEN, type KeyVersion, NO_LEASE } from "../../store/records.ts";
import { StoreState } from "../../store/store-state.ts";
import { createTables } from "../../store/all-tables.ts";
import type { UserList } from "../../store/etcd-users/user-table.ts";
import type { EtcdLease } from "./records.ts";

/** How many bytes of a key an error shows. */
const SHOWN_KEY_BYTES = 100;

/** Builds a cluster's initial state from etcd's changes, keeping etcd's revisions. */
export class ImportedKeys {
  readonly #tables = createTables(DEFAULT_STATE_LIMITS, 1);
  readonly store = this.#tables.keys;

  /**
   * Adds all changes of the next revision. Throws `DecodeError` if they are inconsistent with earlier changes, and
   * `SYNOD_ERR_KEY_LENGTH` or `SYNOD_ERR_VALUE_TOO_LARGE` for a change that synod cannot store.
   */
  add(revision: number, changes: readonly KeyVersion[]): void {
    if (revision !== this.store.revision + 1) throw new DecodeError(`revision ${this.store.revision + 1} is missing`);
    for (const change of changes) {
      if (!this.#follows(change))
        throw new DecodeError(`the change of ${show(change.key)} at revision ${revision} does not fit its history`);
      this.#replay(change);
    }
  }

  /** Adds the changes of a revision that survived compaction. Add these revisions first, in order. */
  addCompacted(revision: number, changes: readonly KeyVersion[]): void {
    if (revision < 1) throw new DecodeError("a key has revision 0");
    // Create a placeholder for each deleted key whose earlier version etcd has compacted. The store can only delete a
    // key that exists, and a watch from the compacted revision must see that delete.
    for (const { key, record } of changes)
      if (record === null && this.store.get(key) === null && revision > 1)
        this.#replay({ key, revision: revision - 1, record: FORGOTTEN });
    for (const change of changes)
      if (change.record !== null || this.store.get(change.key) !== null) this.#replay(change);
  }

  /** Throws `SYNOD_ERR_BAD_REQUEST` if the users and roles exceed synod's limits. */
  addUsers(auth: UserList): void {
    const excess = this.#tables.users.load(auth);
    if (excess === undefined) return;
    throw new SynodError(
      "SYNOD_ERR_BAD_REQUEST",
      `The user or role ${JSON.stringify(excess.name)} exceeds synod's limits. Nothing was changed. ` +
        "Delete some users, roles or permissions in etcd, and save a new snapshot.",
    );
  }

  /**
   * Returns the state, in which each lease has its full TTL. A key whose lease is not among `leases` was about to be
   * deleted, so it gets the shortest TTL. Nothing can be added afterward.
   */
  finish(leases: Iterable<EtcdLease>): StoreState {
    const tables = this.#tables;
    for (const { id, ttlMs } of leases) tables.leases.grant({ id, ttlMs: Math.max(ttlMs, MIN_TTL_MS) }, 0);
    for (const key of this.store.keys(ALL_KEYS)) {
      const lease = this.store.get(key)?.lease ?? NO_LEASE;
      if (lease === NO_LEASE) continue;
      if (!tables.leases.has(lease)) tables.leases.grant({ id: lease, ttlMs: MIN_TTL_MS }, 0);
      tables.leasedKeys.add(lease, key);
    }
    return new StoreState(DEFAULT_STATE_LIMITS, tables);
  }

  #follows({ key, revision, record }: KeyVersion): boolean {
    const before = this.store.get(key);
    if (record === null) return before !== null;
    return (
      record.version === (before?.version ?? 0) + 1 && record.createRevision === (before?.createRevision ?? revision)
    );
  }

  #replay(change: KeyVersion): void {
    const { key, record } = change;
    if (key.length > MAX_KEY_BYTES)
      throw new SynodError("SYNOD_ERR_KEY_LENGTH", tooLarge("key", change, MAX_KEY_BYTES));
    if (record !== null && record.value.length > MAX_VALUE_BYTES)
      throw new SynodError("SYNOD_ERR_VALUE_TOO_LARGE", tooLarge("value of", change, MAX_VALUE_BYTES));
    this.store.replay(change);
  }
}

function tooLarge(what: string, { key, revision }: KeyVersion, limit: number): string {
  return (
    `The ${what} ${show(key)} at revision ${revision} has more than ${limit} bytes. Nothing was changed. ` +
    "Delete the key in etcd, compact at a later revision, and save a new snapshot."
  );
}

function show(key: Uint8Array): string {
  return JSON.stringify(Buffer.from(key.subarray(0, SHOWN_KEY_BYTES)).toString());
}
