import { leaseToText } from "../../store/leases/lease-text.ts";
import type { RangeItem } from "../../api/types.ts";
import { lockNameOf, queueRange } from "../../store/locks/lock-keys.ts";
import { contendersIn } from "../../api/lock-queue.ts";
import { offerOf, partOf } from "../../store/locks/recipe-names.ts";
import type { Contender, Lock, Locks, WorkerGroup } from "../answers.ts";
import { type ByteString, byteStringOf } from "../../store/key.ts";
import { oneKey } from "../../store/key-range.ts";
import { type Found, MAX_LEASES, MAX_SCANNED, scanForLeases, statusOf } from "./leases.ts";
import { companionsIn, type Queue, queueOf, queuesIn } from "../../client/coordination/lock-listing.ts";
import type { Reader } from "./reader.ts";

const MAX_LOCKS = 50;
const MAX_SHOWN_CONTENDERS = 10;
const MAX_VALUE_BYTES = 200;

interface Details extends Pick<Contender, "value" | "remainingMs"> {
  /** The partitions that a worker can run. */
  readonly offered: readonly string[];
}

type Known = ReadonlyMap<RangeItem, Details>;

/** The first locks, elections, semaphores and groups of workers whose names have this prefix. */
export async function readLocks(reader: Reader, prefix: ByteString): Promise<Locks> {
  const found = await findContenders(reader, prefix);
  const parts = reader.partsOf(prefix);
  const isCovered = (folder: string): boolean => parts.some((part) => asBytes(folder).startsWith(part));
  const all = queuesIn(found.items, isCovered);
  const entries = [...Map.groupBy(all, (queue) => groupNameOf(queue) ?? queue).values()];
  const listed = entries.slice(0, MAX_LOCKS).flat();
  // If the search for locks stopped early, it may have missed a holder, so read each listed lock's queue again.
  const queues = found.more ? await readAgain(reader, listed) : listed;
  const plain = queues.filter((queue) => groupNameOf(queue) === null);
  const holdersFirst = [
    ...queues.flatMap(({ part, contenders }) => (part?.kind === "partition" ? [] : contenders.slice(0, 1))),
    ...plain.flatMap(({ contenders }) => contenders.slice(1, MAX_SHOWN_CONTENDERS)),
  ];
  const known = new Map(await reader.map(holdersFirst, async (item) => [item, await detailsOf(reader, item)] as const));
  const companionsOf = companionsIn(all);
  return {
    locks: plain.map((queue) => lockOf(queue, known, companionsOf)),
    groups: [...Map.groupBy(queues, groupNameOf)].flatMap(([name, group]) =>
      name === null ? [] : groupOf(name, group, known, !found.more && isCovered(`${name}/`)),
    ),
    more: found.more || entries.length > MAX_LOCKS,
  };
}

function groupNameOf({ part }: Queue<RangeItem>): string | null {
  return part === null || part.kind === "limit" ? null : part.name;
}

function lockOf(
  { lock, part, limit, contenders, holders, waiters }: Queue<RangeItem>,
  known: Known,
  companionsOf: ReturnType<typeof companionsIn>,
): Lock {
  const queue = contenders.slice(0, MAX_SHOWN_CONTENDERS).map((item) => ({
    ...contenderOf(item, known),
    companions: companionsOf(lock, item.lease).map(asBytes),
  }));
  return {
    name: asBytes(part?.name ?? lock),
    limit: part && limit,
    queue,
    holders: holders.length,
    waiters: waiters.length,
  };
}

/** Describes a group of workers from its lock queues. Keys with the same lease belong to the same worker. */
function groupOf(name: string, queues: readonly Queue<RangeItem>[], known: Known, isWhole: boolean): WorkerGroup {
  const places = queues.flatMap(({ part, contenders, holders }) =>
    contenders.map((item) => ({
      item,
      holds: holders.includes(item),
      partition: part?.kind === "partition" ? asBytes(part.id) : null,
    })),
  );
  const workers = [...Map.groupBy(places, ({ item }) => item.lease).values()].map((own) => {
    const { item } = own.find(({ partition }) => partition === null) ?? (own[0] as (typeof own)[0]);
    const partitions = (holds: boolean): string[] =>
      own.filter((place) => place.holds === holds).flatMap(({ partition }) => partition ?? []);
    return { ...contenderOf(item, known), owned: partitions(true), awaited: partitions(false) };
  });
  const unowned = new Set(isWhole ? places.flatMap(({ item }) => known.get(item)?.offered ?? []) : []);
  for (const partition of workers.flatMap(({ owned }) => owned)) unowned.delete(partition);
  return { name: asBytes(name), workers: workers.sort((a, b) => a.token - b.token), unowned: [...unowned] };
}

async function findContenders(reader: Reader, prefix: ByteString): Promise<Found> {
  const first = await scanForLeases(reader, prefix);
  if (!first.more || !reader.mayRead("")) return first;
  const second = await followLeases(reader, prefix);
  return second.more ? { items: [...first.items, ...second.items], more: true } : second;
}

/** Finds lock keys by listing each lease's keys. That is cheaper than a scan if few leases hold many keys. */
async function followLeases(reader: Reader, prefix: ByteString): Promise<Found> {
  const { leases, revision } = await reader.read<"leases">({ type: "leases" });
  if (leases.length > MAX_LEASES) return { items: [], more: true };
  const lists = await reader.map(leases, async ({ id }) => {
    const { keys, more } = await reader.read<"lease">({ type: "lease", id, keys: true });
    return { more, keys: keys.filter((key) => lockNameOf(key, id) !== null && byteStringOf(key).startsWith(prefix)) };
  });
  const keys = lists.flatMap((list) => list.keys);
  // Read at the revision of the lease list. A newer contender could otherwise appear without those ahead of it.
  const pages = await reader.map(keys.slice(0, MAX_LEASES), (key) =>
    reader.range(oneKey(key), { limit: 1, only: "keys", revision }),
  );
  return {
    items: pages.flatMap(({ items }) => items),
    more: lists.length < leases.length || pages.length < keys.length || lists.some(({ more }) => more),
  };
}

/** Rereads each lock's queue. One with over `MAX_SCANNED` keys, or beyond the read budget, comes back empty. */
async function readAgain(reader: Reader, queues: readonly Queue<RangeItem>[]): Promise<Queue<RangeItem>[]> {
  const read = await reader.map(queues, async ({ lock }) => {
    const { items, more } = await reader.range(queueRange(lock), {
      limit: MAX_SCANNED,
      only: "keys",
      leasedOnly: true,
    });
    return more ? [] : contendersIn(items, lock);
  });
  return queues.map(({ lock }, index) => queueOf(lock, read[index] ?? []));
}

function contenderOf(item: RangeItem, known: Known): Contender {
  const { value = null, remainingMs = null } = known.get(item) ?? {};
  return {
    key: byteStringOf(item.key),
    token: item.createRevision,
    lease: leaseToText(item.lease),
    value,
    remainingMs,
  };
}

async function detailsOf(reader: Reader, { key, lease }: RangeItem): Promise<Details> {
  const [{ items }, status] = await Promise.all([reader.range(oneKey(key), { limit: 1 }), statusOf(reader, lease)]);
  const stored = items[0]?.value;
  const offer = partOf(lockNameOf(key, lease))?.kind === "worker" ? offerOf(new TextDecoder().decode(stored)) : null;
  const value = offer === null ? stored : Buffer.from(offer.value);
  return {
    value: value === undefined ? null : byteStringOf(value.subarray(0, MAX_VALUE_BYTES)),
    remainingMs: status?.remainingMs ?? null,
    offered: offer?.partitions.map(asBytes) ?? [],
  };
}

function asBytes(text: string): ByteString {
  return byteStringOf(Buffer.from(text));
}
