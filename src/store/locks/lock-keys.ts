import { leaseToText } from "../leases/lease-text.ts";
import { keyFromText, keyToText } from "../key.ts";
import { type KeyRange, keysWithPrefix } from "../key-range.ts";
import { type LeaseId, NO_LEASE } from "../records.ts";

export const SLASH = 0x2f;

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

/** The range of a lock's queue: the keys under `name/` that could continue with a lease id (hex, perhaps negative). */
export function queueRange(name: string): KeyRange {
  return { start: keyFromText(`${name}/-`), end: keyFromText(`${name}/g`) };
}

/**
 * The key at which a scan of a lock's queue continues: `next`, unless that lies in a subdirectory such as `NAME/sub/`.
 * The whole subdirectory is then skipped, because no contender's key lies in one.
 */
export function pastDirectory(queue: KeyRange, next: Uint8Array): Uint8Array {
  const slash = next.indexOf(SLASH, queue.start.length - 1);
  return slash < 0 ? next : keysWithPrefix(next.subarray(0, slash + 1)).end;
}
