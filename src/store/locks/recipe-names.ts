// Semaphores and partitions consist of ordinary lock keys. Only the names of those locks are special:
//
//   NAME/~synod-limit/N         The queue of a semaphore. Its first N contenders hold it.
//   NAME/~synod-partition/P     The lock of a partition. Its holder is the owner, and a waiter is the next owner.
//   NAME/~synod-worker/RANDOM   One worker holds it. Its value is an `Offer`, and its partitions have its lease.
//
// They lie under `NAME/`, so one access rule covers them. They lie outside the queue of the plain lock `NAME`.

export type PartKind = "limit" | "partition" | "worker";

/** A lock that is a part of a semaphore or of a group of workers. */
export interface RecipePart {
  /** The name of the semaphore or the group. */
  readonly name: string;
  readonly kind: PartKind;
  /** The limit in decimal, the partition, or the worker's random id. */
  readonly id: string;
}

/** The value of a worker's key, as JSON. */
export interface Offer {
  /** The worker's option `value`. */
  readonly value: string;
  /** The partitions that the worker can run. */
  readonly partitions: readonly string[];
  /** The worker sets this once it has been in the group for one TTL. */
  readonly stayed?: true;
}

export function partPrefix(name: string, kind: PartKind): string {
  return `${name}/~synod-${kind}/`;
}

/** The name of a part's lock. Slashes in `id` are escaped, so that no two parts have the same lock. */
export function partName(name: string, kind: PartKind, id: string | number): string {
  return partPrefix(name, kind) + String(id).replaceAll(/[%/]/g, encodeURIComponent);
}

/** Parses the name of a lock, as `lockNameOf` returns it. Null for a plain lock. */
export function partOf(lockName: string | null): RecipePart | null {
  const [, name, kind, id = ""] = /^(.+)\/~synod-(limit|partition|worker)\/([^/]+)$/s.exec(lockName ?? "") ?? [];
  if (name === undefined) return null;
  return { name, kind: kind as PartKind, id: id.replaceAll(/%25|%2F/g, decodeURIComponent) };
}

export const MAX_HOLDERS = 1_000;

/** How many contenders may hold a lock at once. Anybody can write a name, so an impossible limit counts as 1. */
export function limitOf(lockName: string): number {
  const part = partOf(lockName);
  const limit = part?.kind === "limit" ? Number(part.id) : 1;
  return Number.isInteger(limit) && limit >= 1 && limit <= MAX_HOLDERS ? limit : 1;
}

/** Parses the value of a worker's key. Null if somebody has written something else there. */
export function offerOf(json: string): Offer | null {
  try {
    const { value, partitions, stayed } = JSON.parse(json) as Offer;
    const isOffer = Array.isArray(partitions) && [value, ...partitions].every((text) => typeof text === "string");
    return isOffer ? { value, partitions, ...(stayed === true && { stayed }) } : null;
  } catch {
    return null;
  }
}
