import { byName, companionsIn, type ListedLock, locksOf } from "../../api/lock-list.ts";
import { MAX_RANGE_LIMIT } from "../../api/client-protocol.ts";
import { leaseToText } from "../../store/leases/lease-text.ts";
import { type Offer, offerOf } from "../../store/locks/recipe-names.ts";
import type { Contender, Lock, Locks, WorkerGroup } from "../answers.ts";
import { type ByteString, bytesOf, byteStringOf } from "../../store/key.ts";
import { BRIEF } from "../../store/locks/list-locks.ts";
import type { ListedContender, LocksQuery } from "../../store/queries.ts";
import { sharedFolder } from "./leases.ts";
import { type Reader, under } from "./reader.ts";

const MAX_LOCKS = 50;
const MAX_PAGES = 10;

/** The first locks, elections, semaphores and groups of workers whose names have this prefix. */
export async function readLocks(reader: Reader, prefix: ByteString): Promise<Locks> {
  const [parts, found] = [reader.partsOf(prefix), [] as ListedContender[]];
  const ends = await reader.map(parts, (part) => search(reader, part, MAX_PAGES / parts.length, found));
  const isWhole = ends.filter(Boolean).length === parts.length;
  const isCovered = (name: string): boolean => parts.some((part) => asBytes(`${name}/`).startsWith(part));
  const all = locksOf(found).sort(byName);
  const entries = [...Map.groupBy(all, (lock) => (isOfGroup(lock) ? lock.title.name : lock))];
  const [listed, companionsOf] = [entries.slice(0, MAX_LOCKS), companionsIn(all)];
  return {
    locks: listed.flatMap(([lock]) => (typeof lock === "string" ? [] : lockOf(lock, companionsOf))),
    groups: listed.flatMap(([name, locks]) =>
      typeof name === "string" ? groupOf(name, locks, isWhole && isCovered(name)) : [],
    ),
    more: !isWhole || entries.length > MAX_LOCKS,
  };
}

/** Adds the contenders under a prefix to `found`. Returns false if it may have missed a lock. */
async function search(reader: Reader, prefix: ByteString, pages: number, found: ListedContender[]): Promise<boolean> {
  let query: LocksQuery = { type: "locks", prefix: bytesOf(prefix), revision: 0, limit: MAX_RANGE_LIMIT, brief: true };
  let hasSkipped = false;
  do {
    const { revision, contenders, next } = await reader.read<"locks">(query);
    found.push(...contenders);
    if (next === null) return !hasSkipped;
    // Skip the rest of a folder that has filled a whole page with other leased keys, to reach the later folders.
    const folder = sharedFolder([query.from?.start, next.start]);
    const skips = contenders.length === 0 && folder.length > prefix.length;
    query = { ...query, revision, from: skips ? { start: under(folder).end, skip: 0 } : next };
    hasSkipped ||= skips;
  } while (--pages > 0 && !reader.isSpent);
  return false;
}

function isOfGroup({ title: { kind } }: ListedLock): boolean {
  return kind === "partition" || kind === "worker";
}

function lockOf(listed: ListedLock, companionsOf: ReturnType<typeof companionsIn>): Lock {
  const { name, limit = null } = listed.title;
  const queue = [...listed.holders, ...listed.waiters].map((each) => ({
    ...contenderOf(each, null),
    companions: companionsOf(listed.lock, each.lease).map(asBytes),
  }));
  const holders = Math.min(listed.count, limit ?? 1);
  return { name: asBytes(name), limit, queue, holders, waiters: listed.count - holders };
}

/** Describes a group of workers from its locks. Keys with the same lease belong to the same worker. */
function groupOf(name: string, locks: readonly ListedLock[], isWhole: boolean): WorkerGroup {
  const places = locks.flatMap(({ title: { partition }, holders, waiters }) =>
    [...holders, ...waiters].map((item) => ({
      item,
      partition: partition === undefined ? null : asBytes(partition),
      offer: partition === undefined ? offerOf(new TextDecoder().decode(item.value)) : null,
    })),
  );
  const workers = [...Map.groupBy(places, ({ item }) => item.lease).values()].map((own) => {
    const { item, offer } = own.find(({ partition }) => partition === null) ?? (own[0] as (typeof own)[0]);
    const partitions = (holds: boolean): string[] =>
      own.filter((each) => (each.item.place === 0) === holds).flatMap(({ partition }) => partition ?? []);
    return { ...contenderOf(item, offer), owned: partitions(true), awaited: partitions(false) };
  });
  const unowned = new Set(isWhole ? places.flatMap(({ offer }) => offer?.partitions.map(asBytes) ?? []) : []);
  for (const partition of workers.flatMap(({ owned }) => owned)) unowned.delete(partition);
  return { name: asBytes(name), workers: workers.sort((a, b) => a.token - b.token), unowned: [...unowned] };
}

function contenderOf(
  { key, lease, value, place: _place, count: _count, ...rest }: ListedContender,
  offer: Offer | null,
): Contender {
  const shown = (offer === null ? value : Buffer.from(offer.value)).subarray(0, BRIEF.valueBytes);
  return { key: byteStringOf(key), lease: leaseToText(lease), value: byteStringOf(shown), ...rest };
}

function asBytes(text: string): ByteString {
  return byteStringOf(Buffer.from(text));
}
