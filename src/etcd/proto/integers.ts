import Long from "long";
import { type LeaseId, NO_LEASE } from "../../store/records.ts";

/** Clamps a revision, limit or version to the state's range, 0 to 2^53 - 1. No store reaches the upper bound. */
export function toCount(value: Long): number {
  return value.high < 0 ? 0 : Math.min(value.toNumber(), Number.MAX_SAFE_INTEGER);
}

export function toLeaseId(value: Long): LeaseId {
  return value.isZero() ? NO_LEASE : value.toBigInt();
}

export function fromLeaseId(id: LeaseId): Long {
  return id === NO_LEASE ? Long.ZERO : Long.fromBigInt(id);
}

/** The 64-bit id that etcd's clients see for a member or a cluster: the first 16 hex digits of its synod id. */
export function shortId(id: string): Long {
  return Long.fromString(id.slice(0, 16), true, 16);
}
