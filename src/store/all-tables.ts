import { AlarmTable } from "./alarms.ts";
import { LeasedKeys } from "./leases/leased-keys.ts";
import { LeaseTable } from "./leases/lease-table.ts";
import { DEFAULT_STATE_LIMITS, type StateLimits } from "./limits.ts";
import { IdempotencyTable } from "./deduplication/idempotency-table.ts";
import { AttributesTable } from "./attributes-table.ts";
import type { StateTable } from "../engine/state/state-table.ts";
import { KeyStore } from "./mvcc/key-store.ts";
import { TokenTable } from "./etcd-users/token-table.ts";
import { UserTable } from "./etcd-users/user-table.ts";
import { ArchiveTable } from "./archive-table.ts";

/**
 * Creates the store's own tables, empty. Add new tables at the end, because snapshots use this order. `revision` is the
 * revision of the empty store.
 */
export function createTables(limits: StateLimits, revision: number) {
  return {
    keys: new KeyStore({ revision }),
    idempotencyKeys: new IdempotencyTable(limits),
    leases: new LeaseTable(),
    leasedKeys: new LeasedKeys(),
    users: new UserTable(),
    tokens: new TokenTable(),
    alarms: new AlarmTable(),
    attributes: new AttributesTable(),
    archive: new ArchiveTable(),
  } satisfies Record<string, StateTable>;
}

export type StateTables = ReturnType<typeof createTables>;

/** The number of entries in each table, except those for etcd's API. */
export type StateCounts = Readonly<ReturnType<typeof countEntries>>;

/** The state's approximate memory use, in bytes. */
export interface StateBytes {
  /** The current versions of all keys. */
  readonly current: number;
  /** Older versions of keys, and deletions, until their memory is freed. */
  readonly history: number;
  /** The part of `history` that the changes after the last compaction have added. */
  readonly uncompacted: number;
  /** The part of `history` that the last compaction could not free. */
  readonly leftOver: number;
  /** All memory allocated for keys and history, including unused gaps. */
  readonly store: number;
  /** The memory that deleting all keys would add to `store`, until the next compaction. */
  readonly deletions: number;
  /** Sessions, idempotency keys, leases, users and the names of authors. They are objects on the JavaScript heap. */
  readonly heap: number;
}

export function measureTables(tables: StateTables, sessionBytes: number): StateBytes {
  const { keys, idempotencyKeys, leases, leasedKeys, users, tokens } = tables;
  const { current, history, uncompacted, leftOver, allocated, deletions, authors } = keys.bytes;
  const logins = users.bytes + tokens.bytes;
  return {
    current,
    history,
    uncompacted,
    leftOver,
    store: allocated,
    deletions,
    heap: idempotencyKeys.bytes + sessionBytes + leases.bytes + leasedKeys.bytes + logins + authors,
  };
}

export function countEntries({ keys, idempotencyKeys, leases, leasedKeys }: StateTables, sessions: number) {
  return {
    keys: keys.size,
    idempotencyKeys: idempotencyKeys.size,
    sessions,
    leases: leases.size,
    leasedKeys: leasedKeys.size,
  };
}

export const NO_ENTRIES: StateCounts = Object.freeze(countEntries(createTables(DEFAULT_STATE_LIMITS, 1), 0));
