import type { Watch, WatchReader } from "../../store/watch-types.ts";
import { Code } from "../../net/grpc/call.ts";
import { type KeyRange, keysWithPrefix, oneKey } from "../../store/key-range.ts";
import { getQuery } from "../../store/queries.ts";
import { type LeaseId, NO_LEASE } from "../../store/records.ts";
import type { Compare, Operation, TransactionResult } from "../../store/transactions/transaction.ts";
import { DEFAULT_LOCK_TTL_SECONDS } from "../defaults.ts";
import { EtcdError, hasCode } from "../errors.ts";
import { transact } from "../kv/transact.ts";
import { grantLease } from "../lease.ts";
import { toLeaseId } from "../proto/integers.ts";
import type { LockRequest } from "../proto/concurrency.ts";
import type { CallContext } from "../call-context.ts";

// Locks and elections are the same queue: keys under `name/`, ordered by their create revision.

/** The key with which a client holds, or waits for, a lock or an election. */
export interface Contender {
  readonly key: Uint8Array;
  readonly createRevision: number;
}

export function queueOf(name: Uint8Array): KeyRange {
  return keysWithPrefix(Buffer.concat([name, Buffer.from("/")]));
}

/**
 * Joins a queue and resolves once the caller is first in line, with the revision at which it was first. A lease that is
 * already queued keeps its place. If the caller gives up, it leaves the queue.
 */
export async function reachHead(
  context: CallContext,
  request: LockRequest,
  value: Uint8Array,
): Promise<Contender & { readonly lease: LeaseId; readonly revision: number }> {
  const lease = request.lease.isZero()
    ? await grantLease(context, NO_LEASE, DEFAULT_LOCK_TTL_SECONDS)
    : toLeaseId(request.lease);
  const queue = queueOf(request.name);
  const contender = await join(context, Buffer.concat([queue.start, Buffer.from(lease.toString(16))]), lease, value);
  try {
    return { ...contender, lease, revision: await waitUntilFirst(context, queue, contender) };
  } catch (error) {
    // Leave the queue. If that fails too, the contender's key is deleted when its lease ends.
    await leave(context, contender).catch(() => {});
    throw error;
  }
}

export function leave(context: CallContext, contender: Contender): Promise<TransactionResult> {
  return ifQueued(context, contender, { type: "delete", ...oneKey(contender.key), returnPrevious: false });
}

/** Runs an operation if the contender still has its place. */
export function ifQueued(context: CallContext, contender: Contender, operation: Operation): Promise<TransactionResult> {
  return transact(context, { compares: [createdAt(contender)], success: [operation], failure: [] });
}

function createdAt({ key, createRevision }: Contender): Compare {
  return { ...oneKey(key), target: "createRevision", relation: "equal", operand: createRevision };
}

async function join(context: CallContext, key: Uint8Array, lease: LeaseId, value: Uint8Array): Promise<Contender> {
  const { results } = await transact(context, {
    compares: [{ ...oneKey(key), target: "value", relation: "equal", operand: value }],
    success: [getQuery(key)],
    failure: [{ type: "put", key, value, lease, returnPrevious: false }, getQuery(key)],
  });
  const read = results.at(-1);
  return { key, createRevision: (read?.type === "range" ? read.items[0]?.createRevision : undefined) ?? 0 };
}

/**
 * Waits until the contender is first in the queue. One read finds both the contender and its predecessor, so a
 * contender whose lease has ended never wins.
 */
async function waitUntilFirst(
  context: CallContext,
  queue: KeyRange,
  { key, createRevision }: Contender,
): Promise<number> {
  const filter = { minModRevision: 0, maxModRevision: 0, minCreateRevision: 0, maxCreateRevision: createRevision };
  const order = { by: "createRevision", descending: true } as const;
  const query = { type: "range", ...queue, revision: 0, limit: 2, only: "keys", filter, order } as const;
  for (;;) {
    const { items, revision } = await context.read(query);
    const [own, predecessor] = items;
    if (own?.createRevision !== createRevision) throw new EtcdError(Code.unknown, "mutex: session is expired");
    if (predecessor === undefined) return revision;
    await nextChange(context, [oneKey(key), oneKey(predecessor.key)], revision);
  }
}

/**
 * Resolves with the revision of the first change after `revision` in one of the ranges, or with 0 if that part of the
 * history is compacted. Rejects when the call is over.
 */
export async function nextChange(context: CallContext, ranges: readonly KeyRange[], revision: number): Promise<number> {
  const { promise, resolve, reject } = Promise.withResolvers<number>();
  const { signal } = context;
  const abort = (): void => reject(signal.reason);
  const reader: WatchReader = {
    take({ changes: [first] }) {
      if (first !== undefined) resolve(first.revision);
      return true;
    },
    ended: reject,
  };
  const watches: Watch[] = [];
  signal.throwIfAborted();
  signal.addEventListener("abort", abort);
  try {
    for (const range of ranges)
      watches.push(context.watch({ ...range, from: { revision: revision + 1, skip: 0 } }, reader));
    return await promise;
  } catch (error) {
    if (hasCode(error, "SYNOD_ERR_COMPACTED")) return 0;
    throw error;
  } finally {
    signal.removeEventListener("abort", abort);
    for (const watch of watches) watch.close();
  }
}
