import { Shares } from "../../base/fair-shares.ts";
import type { ByteReader } from "../../base/codec/byte-reader.ts";
import { utf8 } from "../../base/codec/utf8.ts";
import { bigintMap, type OrderedMap, orderedMap } from "../../engine/state/ordered-map.ts";
import { mayUse, readOwnerName } from "../../engine/state/sender.ts";
import type { Owner } from "../owners/owner.ts";
import type { LeaseStatus } from "../queries.ts";
import type { LeaseId } from "../records.ts";
import type { FrozenTable, StateTable } from "../../engine/state/state-table.ts";
import { continueAfter } from "../../engine/state/new-cluster-numbers.ts";

/** A lease. The object is immutable, so that snapshots can share it. */
export interface Lease {
  readonly id: LeaseId;
  readonly ttlMs: number;
  /** The lease ends once log time is later than this, unless it is renewed. */
  readonly endsAtMs: number;
  /** Identifies the grant request that created the lease. */
  readonly nonce: number;
  /** The name of the client that granted it. */
  readonly owner: string;
  /**
   * Whether the lease came from an earlier cluster, by a restore or a recovery. That cluster may have released the
   * lease's locks afterward, so only etcd's API can renew it.
   */
  readonly inherited: boolean;
  /** A put with a TTL created the lease, so it also ends when no key has it. Other leases outlive their keys. */
  readonly implicit: boolean;
}

/** A request for a lease. */
export type Grant = Pick<Lease, "id" | "ttlMs"> & Partial<Pick<Lease, "nonce" | "owner" | "implicit">>;

const RECORD_KIND = 7;
/** The size of a lease's record in a snapshot, without the owner's name at its end. */
const RECORD_BYTES = 1 + 4 * 8 + 2;
/** The approximate size of a lease, in bytes. */
const LEASE_BYTES = 256;
/** The ids of implicit leases count up from here, far from the small ids that people choose by hand. */
const FIRST_IMPLICIT_ID = 2n ** 62n;
/** Every implicit lease has an id between these bounds. A granted one rarely does. */
export const IMPLICIT_IDS = { greater: FIRST_IMPLICIT_ID - 1n, less: FIRST_IMPLICIT_ID + 2n ** 53n };

function byExpiry(left: Lease, right: Lease): number {
  return left.endsAtMs - right.endsAtMs || (left.id < right.id ? -1 : left.id > right.id ? 1 : 0);
}

/** The leases of one kind, and how many of them each owner has. */
interface LeaseIndex {
  readonly byExpiry: OrderedMap<Lease, undefined>;
  readonly counts: Shares;
}

const newIndex = (): LeaseIndex => ({ byExpiry: orderedMap(byExpiry), counts: new Shares() });

/**
 * The leases that have not ended (rule 25, leases). Log time alone decides when one ends, so all members agree. Log
 * time is rounded down to milliseconds, so a lease ends only when log time is _later_ than its expiry time.
 */
export class LeaseTable implements StateTable {
  readonly recordKind = RECORD_KIND;
  readonly #leases: OrderedMap<LeaseId, Lease> = bigintMap();
  /**
   * Explicit and implicit leases are counted and ended separately, so that a cache of keys with TTLs cannot use up the
   * limit for locks, or delay their expiry.
   */
  readonly #kinds = { explicit: newIndex(), implicit: newIndex() };
  #issuedIds = 0;

  get size(): number {
    return this.#leases.size;
  }

  /** The table's approximate memory use, in bytes. */
  get bytes(): number {
    return this.size * LEASE_BYTES;
  }

  /**
   * The limit of an owner's access rule that `count` more leases of one kind would exceed, if any. Without such a rule,
   * only the memory quota limits leases (rule 15a, full memory).
   */
  exceededLimit(owner: Owner, count: number, kind: "explicit" | "implicit"): "ruleLeases" | "leaseBytes" | null {
    if (count === 0) return null;
    const total = count + this.#kinds[kind].counts.of(owner.name);
    if (kind === "explicit" && total > (owner.maxLeases ?? Infinity)) return "ruleLeases";
    return total * LEASE_BYTES > (owner.maxKeptBytes ?? Infinity) ? "leaseBytes" : null;
  }

  get(id: LeaseId): Lease | undefined {
    return this.#leases.get(id);
  }

  /** The lease, or the reason why this owner cannot use it. */
  usableBy(owner: Owner, id: LeaseId): Lease | "SYNOD_ERR_NO_SUCH_LEASE" | "SYNOD_ERR_FORBIDDEN" {
    const lease = this.#leases.get(id);
    if (lease === undefined) return "SYNOD_ERR_NO_SUCH_LEASE";
    return mayUse(owner, lease) ? lease : "SYNOD_ERR_FORBIDDEN";
  }

  has(id: LeaseId): boolean {
    return this.#leases.has(id);
  }

  /** The leases in the order of their ids. Skips ids up to `after`. */
  all(after?: LeaseId): Iterable<Lease> {
    return this.#leases.values(after === undefined ? undefined : after + 1n);
  }

  /** The current leases, sorted by id, in O(1). Later changes do not affect the copy. */
  copy(): Iterable<Lease> {
    const leases = this.#leases.clone();
    return { [Symbol.iterator]: () => leases.values()[Symbol.iterator]() };
  }

  /** An id for an implicit lease. No lease has it, and this method never returns it again. */
  nextId(): LeaseId {
    for (;;) {
      const id = FIRST_IMPLICIT_ID + BigInt(this.#issuedIds++);
      if (!this.has(id)) return id;
    }
  }

  /** Adds a lease with an unused id. */
  grant({ id, ttlMs, nonce = 0, owner = "", implicit = false }: Grant, logTimeMs: number): Lease {
    const lease = { id, ttlMs, nonce, owner, endsAtMs: logTimeMs + ttlMs, inherited: false, implicit };
    this.#add(lease);
    return lease;
  }

  /** Resets the lease to its full TTL. */
  renew(lease: Lease, logTimeMs: number): void {
    this.#indexOf(lease).byExpiry.delete(lease);
    this.#store({ ...lease, endsAtMs: logTimeMs + lease.ttlMs });
  }

  /**
   * Marks all leases as inherited, after a restore or a recovery. Each gets its whole TTL, because its holder may have
   * renewed it just before the earlier cluster ended. New ids continue above any that the earlier cluster could have
   * issued. `nowMs` is in milliseconds since 1970.
   */
  inherit(logTimeMs: number, nowMs: number): void {
    for (const lease of this.copy()) this.renew({ ...lease, inherited: true }, logTimeMs);
    this.#issuedIds = continueAfter(this.#issuedIds, nowMs);
  }

  remove(id: LeaseId): void {
    const lease = this.#leases.get(id);
    if (lease === undefined) return;
    this.#leases.delete(id);
    this.#indexOf(lease).byExpiry.delete(lease);
    this.#indexOf(lease).counts.add(lease.owner, -1);
  }

  /** The earliest expiry time; Infinity if there is no lease. */
  nextEndMs(): number {
    const { explicit, implicit } = this.#kinds;
    return Math.min(explicit.byExpiry.minKey()?.endsAtMs ?? Infinity, implicit.byExpiry.minKey()?.endsAtMs ?? Infinity);
  }

  /** The next lease to end, or null if none has expired by `logTimeMs`. It stays in the table. */
  firstExpired(logTimeMs: number): Lease | null {
    for (const index of [this.#kinds.explicit, this.#kinds.implicit]) {
      const first = index.byExpiry.minKey();
      if (first !== undefined && first.endsAtMs < logTimeMs) return first;
    }
    return null;
  }

  freeze(): FrozenTable {
    const leases = this.#leases.clone();
    const issuedIds = this.#issuedIds;
    return {
      size: leases.size,
      writeCounters: (writer) => void writer.u53(issuedIds),
      *writeRecords(writer) {
        for (const { id, ttlMs, endsAtMs, nonce, owner, inherited, implicit } of leases.values()) {
          const name = utf8(owner);
          writer.u32(RECORD_BYTES + name.length).u8(RECORD_KIND);
          yield void writer
            .i64(id)
            .u53(ttlMs)
            .u53(endsAtMs)
            .u53(nonce)
            .u8(inherited ? 1 : 0)
            .u8(implicit ? 1 : 0)
            .raw(name);
        }
      },
    };
  }

  readCounters(reader: ByteReader): void {
    this.#issuedIds = reader.u53();
  }

  readRecord(reader: ByteReader): void {
    const [id, ttlMs, endsAtMs, nonce] = [reader.i64(), reader.u53(), reader.u53(), reader.u53()];
    const [inherited, implicit] = [reader.boolean(), reader.boolean()];
    this.#add({ id, ttlMs, nonce, owner: readOwnerName(reader), endsAtMs, inherited, implicit });
  }

  #add(lease: Lease): void {
    this.#store(lease);
    this.#indexOf(lease).counts.add(lease.owner, 1);
  }

  #store(lease: Lease): void {
    this.#leases.set(lease.id, lease);
    this.#indexOf(lease).byExpiry.set(lease, undefined);
  }

  #indexOf({ implicit }: Lease): LeaseIndex {
    return implicit ? this.#kinds.implicit : this.#kinds.explicit;
  }
}

/** The status of a lease, as callers see it. */
export function leaseStatus({ id, ttlMs, endsAtMs }: Lease, logTimeMs: number): LeaseStatus {
  return { id, ttlMs, remainingMs: Math.max(0, endsAtMs - logTimeMs) };
}
