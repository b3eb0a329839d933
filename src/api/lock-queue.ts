// The reads and writes of a lock's queue that the client and the HTTP API have in common.
import { badRequest } from "../base/input/checks.ts";
import { oneKey, rangeAfter } from "../store/key-range.ts";
import { lockNameOf, pastDirectory, queueRange } from "../store/locks/lock-keys.ts";
import { partOf } from "../store/locks/recipe-names.ts";
import { noOtherSemaphore, otherLimit, queueName } from "../store/locks/semaphore-limit.ts";
import { getQuery, type Query } from "../store/queries.ts";
import type { LeaseId, RangeItem, RangeResult } from "../store/records.ts";
import type { Compare, Transaction, TransactionResult } from "../store/transactions/transaction.ts";

const PAGE_KEYS = 1_000;

export interface QueueReader {
  /** Aborted if later reads would go to another cluster. */
  readonly clusterLeft?: AbortSignal;
  readonly read: (query: Query & { readonly type: "range" }) => Promise<RangeResult>;
}

/** A lock, or with a `limit` above 1 a semaphore. */
export interface LockName {
  readonly name: string;
  readonly limit: number;
}

/** The key of a new contender. With `ttlMs`, the write also grants the lease. */
interface NewKey {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly lease: LeaseId;
  readonly ttlMs: number | undefined;
}

/** Those of `items` that hold or wait for the lock, the holder first. */
export function contendersIn(items: readonly RangeItem[], name: string): RangeItem[] {
  const contenders = items.filter(({ key, lease }) => lockNameOf(key, lease) === name);
  return contenders.sort((left, right) => left.createRevision - right.createRevision);
}

/** Reads the first `count` contenders of a lock, in order and without values. */
export async function readQueue(
  reader: QueueReader,
  name: string,
  count = 1,
): Promise<{ readonly revision: number; readonly queue: readonly RangeItem[] }> {
  const range = { ...queueRange(name), type: "range", only: "keys", leasedOnly: true } as const;
  const order = { by: "createRevision", descending: false } as const;
  const { revision, items, more } = await reader.read({ ...range, revision: 0, limit: count, order });
  let queue = contendersIn(items, name);
  if (!more || queue.length === count) return { revision, queue };
  // The page held leased keys that are not contenders. A range cannot filter those out, so read all of it. Keep no page
  // while the next is read, because a member may do this for many requests at once.
  const { clusterLeft } = reader;
  const take = (page: RangeResult): Uint8Array | null => {
    queue = contendersIn([...queue, ...page.items], name).slice(0, count);
    return page.more ? pastDirectory(range, rangeAfter(range, page.items.at(-1)?.key).start) : null;
  };
  queue = [];
  for (let start: Uint8Array | null = range.start; start !== null; clusterLeft?.throwIfAborted())
    start = await reader.read({ ...range, start, revision, limit: PAGE_KEYS }).then(take);
  return { revision, queue };
}

/** Reads the key of a lock's holder, with its value. `revision` is the store's revision at the time of the read. */
export async function readHolder(
  reader: QueueReader,
  name: string,
): Promise<{ readonly revision: number; readonly holder: RangeItem | undefined }> {
  const { revision, queue } = await readQueue(reader, name);
  return { revision, holder: queue[0] && (await reader.read(getQuery(queue[0].key, revision))).items[0] };
}

/** Whether a new contender would have to wait. */
export async function isTaken(reader: QueueReader, { name, limit }: LockName): Promise<boolean> {
  return (await readQueue(reader, queueName(name, limit), limit)).queue.length >= limit;
}

/** Whether the contender with this token holds the lock. Unlike a wait, this needs no watch, but scans the queue. */
export async function hasTurn(reader: QueueReader, { name, limit }: LockName, token: number): Promise<boolean> {
  const { queue } = await readQueue(reader, queueName(name, limit), limit);
  return queue.some(({ createRevision }) => createRevision === token);
}

/**
 * Throws if a semaphore's name is in use as a plain lock. That takes a read, because no transaction condition can tell
 * a lock's keys from data. Call it before the join, so that a wrong call does not turn the lock's users away. Call it
 * again afterward, which is decisive because no lock can join from then on.
 */
export async function refuseBesideLock(reader: QueueReader, { name, limit }: LockName): Promise<void> {
  if (limit > 1 && (await isTaken(reader, { name, limit: 1 }))) throw otherLimit(name, limit);
}

/** Creates a contender's key. It fails if the key exists, or if others use the name with another limit. */
export function joinTransaction({ name, limit }: LockName, put: NewKey): Transaction {
  if (partOf(name)?.kind === "limit") throw badRequest(`The name ${JSON.stringify(name)} is reserved for a semaphore.`);
  const queue = { ...queueRange(queueName(name, limit)), leasedOnly: true } as const;
  return {
    compares: [createdAt(put.key, 0), ...noOtherSemaphore(name, limit)],
    success: [
      { type: "put", ...put, returnPrevious: false },
      { type: "range", ...queue, revision: 0, limit: 0, only: "count" },
    ],
    failure: [],
  };
}

/** Whether the result of `joinTransaction` shows that the contender need not wait for its turn. */
export function foundRoom({ results: [, queue] }: TransactionResult, limit: number): boolean {
  return queue?.type === "range" && queue.count <= limit;
}

/** The condition that a key has this create revision. With 0, the key must not exist. */
export function createdAt(key: Uint8Array, revision: number): Compare {
  return { ...oneKey(key), target: "createRevision", relation: "equal", operand: revision };
}
