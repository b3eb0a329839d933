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
  const { firstAt, ...contender } = await join(context, queue, { key, lease, value });
  try {
    return { ...contender, lease, revision: firstAt ?? (await untilFirst(context, queue, contender)) };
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
  return transact(context, {
    compares: [createdAt(contender.key, contender.createRevision)],
    success: [operation],
    failure: [],
  });
}

/** Creates the key unless it has this value already. `firstAt` is set if the queue has no other key. */
async function join(
  context: CallContext,
  queue: KeyRange,
  put: { readonly key: Uint8Array; readonly lease: LeaseId; readonly value: Uint8Array },
): Promise<Contender & { readonly firstAt: number | null }> {
  const { key, value } = put;
  const reads = [getQuery(key), { type: "range", ...queue, revision: 0, limit: 0, only: "count" }] as const;
  const { results, revision } = await transact(context, {
    compares: [{ ...oneKey(key), target: "value", relation: "equal", operand: value }],
    success: reads,
    failure: [{ type: "put", ...put, returnPrevious: false }, ...reads],
  });
  const [own, all] = results.slice(-2) as readonly RangeResult[];
  return { key, createRevision: own?.items[0]?.createRevision ?? 0, firstAt: all?.count === 1 ? revision : null };
}

/** Resolves with a revision at which the contender's key exists and is first in the queue. */
async function untilFirst(context: CallContext, queue: KeyRange, { key, createRevision }: Contender): Promise<number> {
  const waiter = { key, token: createRevision, contenders: "allKeys", atOnce: false } as const;
  const batch = await firstBatch(context, { ...queue, from: null, waiter }, context.signal);
  if (answerOf(batch) === "gone") throw new EtcdError(Code.unknown, "mutex: session is expired");
  return batch.next.revision - 1;
}
