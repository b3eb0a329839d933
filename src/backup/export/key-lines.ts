import { IMPLICIT_IDS } from "../../store/leases/lease-table.ts";
import { MIN_TTL_MS } from "../../base/limits.ts";
import { NO_LEASE, type RangeItem } from "../../store/records.ts";
import type { Pair } from "./format.ts";

/** Answers the query `ttls`. */
export type ReadTtls = (keys: readonly Uint8Array[]) => Promise<readonly (number | null)[]>;

/**
 * Turns a page of records into the lines of an export. The history has no leases, so a key gets the TTL that it has
 * now. One that has ended since the page's revision is marked like a key on a granted lease.
 */
export async function pairsOf(items: readonly RangeItem[], readTtls: ReadTtls): Promise<Pair[]> {
  const asked = items.filter(({ lease }) => lease > IMPLICIT_IDS.greater && lease < IMPLICIT_IDS.less);
  const found = asked.length === 0 ? [] : await readTtls(asked.map(({ key }) => key));
  const ttls = new Map(asked.map((item, index) => [item, found[index]]));
  return items.map((item) => {
    const [{ key, value, lease }, ttlMs] = [item, ttls.get(item)];
    if (lease === NO_LEASE || ttlMs === Infinity) return { key, value };
    return { key, value, ...(typeof ttlMs === "number" ? { ttlMs: Math.max(MIN_TTL_MS, ttlMs) } : { leased: true }) };
  });
}
