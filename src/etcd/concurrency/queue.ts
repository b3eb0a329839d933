import { createdAt } from "../../api/lock-queue.ts";
import { Code } from "../../net/grpc/call.ts";
import { firstBatch } from "../../server/service/first-batch.ts";
import { type KeyRange, keysWithPrefix, oneKey } from "../../store/key-range.ts";
import { answerOf } from "../../store/locks/turn.ts";
import { getQuery } from "../../store/queries.ts";
import { type LeaseId, NO_LEASE, type RangeResult } from "../../store/records.ts";
import type { Operation, TransactionResult } from "../../store/transactions/transaction.ts";
import { DEFAULT_LOCK_TTL_SECONDS } from "../defaults.ts";
import { EtcdError } from "../errors.ts";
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

interface Joined extends Contender {
  /** The revision at which this call wrote the key. */
  readonly modRevision: number;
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
  const key = Buffer.concat([queue.start, Buffer.from(lease.toString(16))]);
  const { isAlone, ...contender } = await join(context, queue, { key, lease, value });
  try {
    context.signal.throwIfAborted();
    const revision = isAlone ? contender.modRevision : await untilFirst(context, queue, contender);
    return { ...contender, lease, revision };
  } catch (error) {
    // If this fails too, the key is deleted when its lease ends. Do not wait, because the member may be cut off.
    giveUp(context, queue, contender).catch(() => {});
    throw error;
  }
}

export function leave(context: CallContext, contender: Contender): Promise<TransactionResult> {
  return ifQueued(context, contender, { type: "delete", ...oneKey(contender.key), returnPrevious: false });
}

/** Runs an operation if the contender still has its place. */
export function ifQueued(context: CallContext, contender: Contender, operation: Operation): Promise<TransactionResult> {
  return transact(context, {
    compares: [createdAt(contender.key, contender.createRevision)],
    success: [operation],
    failure: [],
  });
}

/**
 * Deletes the contender's key after its call was abandoned, unless a retry of that call has written the key since. This
 * delete can be slow, and must not remove a key with which the retry holds the lock. If this call found the key instead
 * of creating it, it may itself be a late duplicate, so it also keeps a key that is first in the queue.
 */
async function giveUp(
  context: CallContext,
  queue: KeyRange,
  { key, createRevision, modRevision }: Joined,
): Promise<void> {
  const remove = [{ type: "delete", ...oneKey(key), returnPrevious: false }] as const;
  const isFirst = { ...queue, target: "createRevision", relation: "greater", operand: createRevision - 1 } as const;
  const unlessFirst = { type: "transaction", compares: [isFirst], success: [], failure: remove } as const;
  await transact(context, {
    compares: [{ ...oneKey(key), target: "modRevision", relation: "equal", operand: modRevision }],
    success: modRevision === createRevision ? remove : [unlessFirst],
    failure: [],
  });
}

/**
 * Puts the contender's key in the queue. It writes even if the value is unchanged, because the new mod revision tells
 * `giveUp` of an earlier call that the client has retried.
 */
async function join(
  context: CallContext,
  queue: KeyRange,
  put: { readonly key: Uint8Array; readonly lease: LeaseId; readonly value: Uint8Array },
): Promise<Joined & { readonly isAlone: boolean }> {
  const { key } = put;
  const count = { type: "range", ...queue, revision: 0, limit: 0, only: "count" } as const;
  const success = [{ type: "put", ...put, returnPrevious: false }, getQuery(key), count] as const;
  const { results, revision } = await transact(context, { compares: [], success, failure: [] });
  const [, own, all] = results as readonly RangeResult[];
  return { key, createRevision: own?.items[0]?.createRevision ?? 0, modRevision: revision, isAlone: all?.count === 1 };
}

/** Resolves with a revision at which the contender's key exists and is first in the queue. */
async function untilFirst(context: CallContext, queue: KeyRange, { key, createRevision }: Contender): Promise<number> {
  const waiter = { key, token: createRevision, contenders: "allKeys" } as const;
  const batch = await firstBatch(context, { ...queue, from: null, waiter }, context.signal);
  if (answerOf(batch) === "gone") throw new EtcdError(Code.unknown, "mutex: session is expired");
  return batch.next.revision - 1;
}
