import { leaseToText } from "../../store/leases/lease-text.ts";
import type { LeaseId, LeaseStatus, RangeItem } from "../../api/types.ts";
import type { Lease, LeaseKeys, Leases } from "../answers.ts";
import { type ByteString, byteStringOf } from "../../store/key.ts";
import { rangeAfter } from "../../store/key-range.ts";
import { BUDGET, type Reader, under } from "./reader.ts";

/** With more leased keys than this left to read, `scan` skips the rest of each large folder. */
export const MAX_SCANNED = 10_000;
/** The most leases that one request reads one by one. */
const MAX_LEASES = 500;
const PAGE_KEYS = 1_000;
const MAX_PAGES = 20;

interface Found {
  readonly items: readonly RangeItem[];
  /** Whether the scan skipped keys or stopped early, so that `items` may be incomplete. */
  readonly more: boolean;
}

/** The readable keys of a prefix that have a lease. */
async function scanForLeases(reader: Reader, prefix: ByteString): Promise<Found> {
  const parts = reader.partsOf(prefix);
  const found = await reader.map(parts, (part) => scan(reader, part, MAX_PAGES / parts.length));
  return {
    items: found.flatMap(({ items }) => items),
    more: found.length < parts.length || found.some(({ more }) => more),
  };
}

/**
 * Lists the leased keys of a prefix. Beyond `MAX_SCANNED` keys it reads only the start of each large folder, so that it
 * also reaches the later folders.
 */
async function scan(reader: Reader, prefix: ByteString, pages: number): Promise<Found> {
  const items: RangeItem[] = [];
  let [range, revision, hasSkipped] = [under(prefix), 0, false];
  do {
    const page = await reader.range(range, { limit: PAGE_KEYS, only: "keys", leasedOnly: true, revision });
    items.push(...page.items);
    if (!page.more) return { items, more: hasSkipped };
    revision ||= page.revision;
    const folder = sharedFolder(page.items.slice(page.items.length / 2).map(({ key }) => key));
    const skips = page.count > MAX_SCANNED && folder.length > prefix.length;
    range = skips ? { ...range, start: under(folder).end } : rangeAfter(range, page.items.at(-1)?.key);
    hasSkipped ||= skips;
    // Stop at half of the read budget, because the caller needs the rest to look up what the scan has found.
  } while (--pages > 0 && reader.spent.bytes < BUDGET.bytes / 2);
  return { items, more: true };
}

/** The innermost folder that holds all of these sorted keys. */
export function sharedFolder(keys: readonly (Uint8Array | undefined)[]): ByteString {
  const [first = "", last = ""] = [keys[0], keys.at(-1)].map((key) => key && byteStringOf(key));
  let length = 0;
  while (length < first.length && first[length] === last[length]) length++;
  return first.slice(0, first.slice(0, length).lastIndexOf("/") + 1);
}

/** Lists the leases of the readable keys under `prefix`. Listing all leases directly needs access to all keys. */
export async function readLeases(reader: Reader, prefix: ByteString): Promise<Leases> {
  if (prefix === "" && reader.mayRead("")) {
    const { leases, more } = await reader.read<"leases">({ type: "leases" });
    return { leases: leases.map(shown), more };
  }
  const { items, more } = await scanForLeases(reader, prefix);
  const ids = [...new Set(items.map(({ lease }) => lease))];
  const leases = await reader.map(ids.slice(0, MAX_LEASES), (id) => statusOf(reader, id));
  return { leases: leases.filter((lease) => lease !== null), more: more || leases.length < ids.length };
}

/** One lease and its keys. A viewer who may not read all keys gets only those that a scan of `prefix` finds. */
export async function readLease(reader: Reader, id: LeaseId, prefix: ByteString): Promise<LeaseKeys> {
  if (reader.mayRead("")) {
    const { lease, keys, more } = await reader.read<"lease">({ type: "lease", id, keys: true });
    return { lease: lease && shown(lease), keys: keys.map((key) => byteStringOf(key)), more };
  }
  const { items, more } = await scanForLeases(reader, prefix);
  const keys = items.filter(({ lease }) => lease === id).map(({ key }) => byteStringOf(key));
  return { lease: keys.length === 0 ? null : await statusOf(reader, id), keys, more };
}

async function statusOf(reader: Reader, id: LeaseId): Promise<Lease | null> {
  const { lease } = await reader.read<"lease">({ type: "lease", id, keys: false });
  return lease && shown(lease);
}

function shown({ id, ttlMs, remainingMs }: LeaseStatus): Lease {
  return { id: leaseToText(id), ttlMs, remainingMs };
}
