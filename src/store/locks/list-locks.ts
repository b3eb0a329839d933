import { compareKeys, keysWithPrefix } from "../key-range.ts";
import type { Keyspace } from "../keyspace.ts";
import { leaseStatus } from "../leases/lease-table.ts";
import type { KeyStore } from "../mvcc/key-store.ts";
import type { ListedContender, LocksPage, LocksQuery } from "../queries.ts";
import { best, MAX_ANSWER_BYTES, readPage, sizeOf } from "../read-range.ts";
import type { RangeItem } from "../records.ts";
import { KEYS_PER_STEP, type Steps } from "../steps.ts";
import { lockNameOf, pastDirectory, queueRange, SLASH } from "./lock-keys.ts";
import { limitOf, partOf } from "./recipe-names.ts";
import { tenures } from "./tenure.ts";

/** A page lists no further lock once it has visited this many steps' worth of keys (rule 26, bounded work). */
const STEPS_PER_PAGE = 40;
/** The limits for each lock in a `brief` list. A worker's value stays whole, because it names the worker's partitions. */
export const BRIEF = { waiters: 9, valueBytes: 200 };
const ARRIVAL = { by: "createRevision", descending: false } as const;
const LEASED = { leasedOnly: true, only: "keys" } as const;

/**
 * One page of locks at `query.revision`. It scans the leased keys, and lists a lock's queue when it meets the first of
 * the lock's keys. So each lock appears once, although the keys of `a/b` may lie between those of `a`. A queue is split
 * only if it does not fit on a page of its own.
 */
export function* listLocks({ store, leases }: Keyspace, query: LocksQuery, logTimeMs: number): Steps<LocksPage> {
  const { prefix, revision, limit, brief, from } = query;
  const range = { ...keysWithPrefix(prefix), ...LEASED, revision, limit: store.keysPerStep };
  const [contenders, seen] = [[] as ListedContender[], new Set<string>()];
  const endAt = (start: Uint8Array, skip = 0): LocksPage => ({ revision, contenders, next: { start, skip } });
  let [visitsLeft, bytes, skip] = [STEPS_PER_PAGE * KEYS_PER_STEP.value, 0, from?.skip ?? 0];
  for (let start: Uint8Array | null = from?.start ?? range.start; start !== null; visitsLeft -= range.limit, yield) {
    if (visitsLeft <= 0) return endAt(start);
    const { items, next } = readPage(store, { ...range, start });
    for (const { key: firstKey, lease: id } of items) {
      // The prefix must cover the whole queue. Otherwise the holder's key could be one that the caller may not read.
      const name = firstKey.lastIndexOf(SLASH) + 1 < prefix.length ? null : lockNameOf(firstKey, id);
      if (name === null || seen.has(name)) continue;
      if (visitsLeft <= 0) return endAt(firstKey);
      seen.add(name);
      const most = brief ? limitOf(name) + BRIEF.waiters : skip + limit + 1;
      const { first, count, visits } = yield* readQueue(store, name, firstKey, revision, most);
      const since = yield* tenures(store, name, first, revision);
      const valueBytes = brief && partOf(name)?.kind !== "worker" ? BRIEF.valueBytes : Infinity;
      const earlier = contenders.length;
      for (let place = skip; place < first.length; place++) {
        const { key, lease, author, createRevision: token } = first[place] as RangeItem;
        // The record is missing only after a compaction, which fails the whole query.
        const value = store.get(key, revision)?.value.subarray(0, valueBytes) ?? new Uint8Array();
        bytes += sizeOf([{ key, value, author }]);
        if (contenders.length === limit || (bytes > MAX_ANSWER_BYTES && contenders.length > 0))
          return earlier > 0
            ? { ...endAt(firstKey), contenders: contenders.slice(0, earlier) }
            : endAt(firstKey, place);
        const live = leases.get(lease);
        const remainingMs = live === undefined ? 0 : leaseStatus(live, logTimeMs).remainingMs;
        contenders.push({ key, value, lease, token, place, count, remainingMs, author, ...since[place] });
        if (contenders.length % range.limit === 0) yield;
      }
      [visitsLeft, skip] = [visitsLeft - visits, 0];
    }
    start = next;
  }
  return { revision, contenders, next: null };
}

/** Counts a lock's contenders, and finds the `most` first ones. Finds none if the lock has a key before `firstKey`. */
function* readQueue(
  store: KeyStore,
  name: string,
  firstKey: Uint8Array,
  revision: number,
  most: number,
): Steps<{ readonly first: readonly RangeItem[]; readonly count: number; readonly visits: number }> {
  const range = { ...queueRange(name), ...LEASED, revision, limit: store.keysPerStep };
  let [found, count, visits] = [[] as RangeItem[], 0, 0];
  for (let start: Uint8Array | null = range.start; start !== null; yield) {
    const { items, next } = readPage(store, { ...range, start });
    const own = items.filter(({ key, lease }) => lockNameOf(key, lease) === name);
    [count, visits] = [count + own.length, visits + items.length];
    if (own[0] !== undefined && compareKeys(own[0].key, firstKey) < 0) return { first: [], count: 0, visits };
    if (found.push(...own) > 2 * most) found = yield* best(found, ARRIVAL, most);
    start = next && pastDirectory(range, next);
  }
  return { first: yield* best(found, ARRIVAL, most), count, visits };
}
