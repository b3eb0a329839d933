import { Shares } from "../../base/shares.ts";
import { bound } from "../../base/codec/bound.ts";
import type { ByteReader } from "../../base/codec/byte-reader.ts";
import { utf8 } from "../../base/codec/utf8.ts";
import { bigintMap, type OrderedMap } from "../../engine/state/ordered-map.ts";
import { mayUse, readOwnerName } from "../../engine/state/sender.ts";
import type { Owner } from "../owners/owner.ts";
import type { LeaseStatus } from "../queries.ts";
import type { LeaseId } from "../records.ts";
import type { FrozenTable, StateTable } from "../../engine/state/state-table.ts";
import { Heap } from "../../base/heap.ts";

/** Immutable, so that snapshots can share it. */
export interface Lease {
  readonly id: LeaseId;
  readonly ttlMs: number;
  /** The lease ends once log time is later than this, unless it is renewed. */
  readonly endsAtMs: number;
  /** Identifies the grant request that created the lease. */
  readonly nonce: number;
  /** The name of the client that granted it. */
  readonly owner: string;
  /** It comes from an earlier cluster, which may have released its locks later. Only etcd's API can renew it. */
  readonly inherited: boolean;
}

const RECORD_KIND = 7;
/** The size of a record without the name of its owner, which fills the rest. */
const RECORD_BYTES = 1 + 4 * 8 + 1;
const MIN_STALE_ENDS = bound("staleLeaseEnds", 64);
/** The approximate size of a lease, in bytes. */
const LEASE_BYTES = 256;

const endOf = ({ endsAtMs }: Pick<Lease, "id" | "endsAtMs">): number => endsAtMs;

/**
 * The leases that have not ended (rule 25, leases). Log time alone decides when one ends, so all members agree. Log
 * time is rounded down to milliseconds, so a lease ends only when log time is _later_ than its expiry time.
 */
export class LeaseTable implements StateTable {
  readonly recordKind = RECORD_KIND;
  readonly #leases: OrderedMap<LeaseId, Lease> = bigintMap();
  /** One entry per lease. The entry of a revoked lease stays until its expiry time or the next `#tidy`. */
  #ends = new Heap(endOf);
  readonly #leasesOf = new Shares();

  get size(): number {
    return this.#leases.size;
  }

  /** The table's approximate memory use, in bytes. */
  get bytes(): number {
    return this.size * LEASE_BYTES;
  }

  /** The number of leases that an owner has. */
  heldBy(owner: string): number {
    return this.#leasesOf.of(owner);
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

  /** Adds a lease with an unused id. */
  grant(id: LeaseId, ttlMs: number, nonce: number, logTimeMs: number, owner = ""): Lease {
    const lease = { id, ttlMs, nonce, owner, endsAtMs: logTimeMs + ttlMs, inherited: false };
    this.#add(lease);
    return lease;
  }

  /** Resets the lease to its full TTL. */
  renew(lease: Lease, logTimeMs: number): void {
    // The queue is updated lazily: the lease is requeued when its old expiry time comes up.
    this.#leases.set(lease.id, { ...lease, endsAtMs: logTimeMs + lease.ttlMs });
  }

  /** Gives each lease its whole TTL, because its holder may have renewed it just before the earlier cluster ended. */
  inherit(logTimeMs: number): void {
    for (const lease of this.copy()) this.renew({ ...lease, inherited: true }, logTimeMs);
  }

  remove(id: LeaseId): void {
    const lease = this.#leases.get(id);
    if (lease !== undefined) this.#leasesOf.add(lease.owner, -1);
    this.#leases.delete(id);
    if (this.#ends.size > 2 * this.#leases.size + MIN_STALE_ENDS.value) this.#tidy();
  }

  /** Drops the queue entries of leases that no longer exist. Otherwise revoked leases with long TTLs would pile up. */
  #tidy(): void {
    this.#ends = new Heap(endOf);
    for (const lease of this.#leases.values()) this.#ends.add({ id: lease.id, endsAtMs: lease.endsAtMs });
  }

  /** The earliest expiry time; Infinity if there is no lease. */
  nextEndMs(): number {
    while (this.#ends.size > 0) {
      const queuedMs = this.#ends.lowestRank;
      const lease = this.#leases.get(this.#ends.take().id);
      if (lease === undefined) continue;
      this.#ends.add({ id: lease.id, endsAtMs: lease.endsAtMs });
      if (lease.endsAtMs <= queuedMs) break;
    }
    return this.#ends.lowestRank;
  }

  /** The leases that have ended by `logTimeMs`, in an order that is the same on all members. They stay in the table. */
  ended(logTimeMs: number): readonly Lease[] {
    const ended: Lease[] = [];
    while (this.#ends.lowestRank < logTimeMs) {
      const lease = this.#leases.get(this.#ends.take().id);
      if (lease === undefined) continue;
      if (lease.endsAtMs < logTimeMs) ended.push(lease);
      else this.#ends.add({ id: lease.id, endsAtMs: lease.endsAtMs });
    }
    return ended.sort((a, b) => a.endsAtMs - b.endsAtMs || (a.id < b.id ? -1 : 1));
  }

  freeze(): FrozenTable {
    const leases = this.#leases.clone();
    return {
      size: leases.size,
      *writeRecords(writer) {
        for (const { id, ttlMs, endsAtMs, nonce, owner, inherited } of leases.values()) {
          const name = utf8(owner);
          writer.u32(RECORD_BYTES + name.length).u8(RECORD_KIND);
          yield void writer
            .i64(id)
            .u53(ttlMs)
            .u53(endsAtMs)
            .u53(nonce)
            .u8(inherited ? 1 : 0)
            .raw(name);
        }
      },
    };
  }

  readRecord(reader: ByteReader): void {
    const [id, ttlMs, endsAtMs, nonce] = [reader.i64(), reader.u53(), reader.u53(), reader.u53()];
    const inherited = reader.boolean();
    this.#add({ id, ttlMs, nonce, owner: readOwnerName(reader), endsAtMs, inherited });
  }

  #add(lease: Lease): void {
    this.#leases.set(lease.id, lease);
    this.#ends.add({ id: lease.id, endsAtMs: lease.endsAtMs });
    this.#leasesOf.add(lease.owner, 1);
  }
}

/** The status of a lease, as callers see it. */
export function leaseStatus({ id, ttlMs, endsAtMs }: Lease, logTimeMs: number): LeaseStatus {
  return { id, ttlMs, remainingMs: Math.max(0, endsAtMs - logTimeMs) };
}
