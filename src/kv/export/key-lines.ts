import { IMPLICIT_IDS } from "../../store/leases/lease-table.ts";
import { MIN_TTL_MS } from "../../base/limits.ts";
import { NO_LEASE, type RangeItem } from "../../store/records.ts";
import type { Pair } from "./format.ts";

/**
 * Reads the remaining TTL of each key, in milliseconds. It is Infinity if the key has become permanent since it was
 * read, and null if the key now has a granted lease, or its lease has ended.
 */
export type ReadTtls = (items: readonly RangeItem[]) => Promise<readonly (number | null)[]>;

/** Turns a page of records into the lines of an export. */
export async function pairsOf(items: readonly RangeItem[], readTtls: ReadTtls): Promise<Pair[]> {
  const asked = items.filter(({ lease }) => lease > IMPLICIT_IDS.greater && lease < IMPLICIT_IDS.less);
  const found = asked.length === 0 ? [] : await readTtls(asked);
  const ttls = new Map(asked.map((item, index) => [item, found[index]]));
  return items.map((item) => {
    const [{ key, value, lease }, ttlMs] = [item, ttls.get(item)];
    if (lease === NO_LEASE || ttlMs === Infinity) return { key, value };
    return { key, value, ...(typeof ttlMs === "number" ? { ttlMs: Math.max(MIN_TTL_MS, ttlMs) } : { leased: true }) };
  });
}
