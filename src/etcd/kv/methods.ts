import { hasCode } from "../../base/errors/synod-error.ts";
import Long from "long";
import { memberHistory } from "../../server/service/range-chunks.ts";
import { NO_RETRY } from "../../store/commands.ts";
import { MAX_KEY_BYTES, MAX_VALUE_BYTES } from "../../store/limits.ts";
import { NO_LEASE } from "../../store/records.ts";
import { countCompares, countOperations } from "../../store/transactions/check.ts";
import { findRecords } from "../../store/transactions/missing-records.ts";
import type { Operation, OperationResult } from "../../store/transactions/transaction.ts";
import { etcdError } from "../errors.ts";
import { type Method, serverStream, unary } from "../method.ts";
import { toCount } from "../proto/integers.ts";
import type { DeleteRangeRequest, PutRequest, TxnRequest } from "../proto/kv.ts";
import type { CallContext } from "../call-context.ts";
import { range, rangeStream } from "./range.ts";
import { isReadOnly, runReadOnly } from "./read-only.ts";
import { toDelete, toPut, toTransaction } from "./requests.ts";
import { responseOfAnySize } from "./responses.ts";
import { streamedResult } from "./streamed-result.ts";
import { execute, failAfter, only } from "./transact.ts";

/** A decoded step or compare takes this much memory while its call waits, although it may arrive as a few bytes. */
const PART_BYTES = 1024;
/** How many steps and compares need no reservation, because the memory charged for each call covers them. */
const FREE_PARTS = 3;

export const KV_METHODS: readonly Method[] = [
  unary(["etcdserverpb.KV/Range", "kv/range", "RangeRequest", "RangeResponse"], range),
  serverStream(["etcdserverpb.KV/RangeStream", null, "RangeRequest", "RangeStreamResponse"], rangeStream),
  unary(["etcdserverpb.KV/Put", "kv/put", "PutRequest", "PutResponse"], put),
  unary(["etcdserverpb.KV/DeleteRange", "kv/deleterange", "DeleteRangeRequest", "DeleteRangeResponse"], deleteRange),
  unary(["etcdserverpb.KV/Txn", "kv/txn", "TxnRequest", "TxnResponse"], txn),
  unary(["etcdserverpb.KV/Compact", "kv/compaction", "CompactionRequest", "HeaderResponse"], compact),
];

async function put(request: PutRequest, context: CallContext): Promise<object> {
  const operation = toPut(request);
  const { key, value, lease, returnPrevious } = operation;
  if (
    value === null ||
    lease !== NO_LEASE ||
    returnPrevious ||
    key.length > MAX_KEY_BYTES ||
    value.length > MAX_VALUE_BYTES
  )
    return run(context, operation);
  // Send a simple put as a `put` command, because members apply that more cheaply than a transaction.
  const { revision } = await context.write({ type: "put", key, value, prevRevision: null, retry: NO_RETRY });
  return { header: context.member.header(revision) };
}

function deleteRange(request: DeleteRangeRequest, context: CallContext): Promise<object> {
  return run(context, toDelete(request));
}

async function run(context: CallContext, operation: Operation): Promise<object> {
  context.job.keepSeat();
  const isTransaction = operation.type === "transaction";
  const transaction = isTransaction ? operation : only(operation);
  const { outcome, isWhole } = await execute(context, transaction);
  const header = context.member.header(outcome.revision);
  const result = (isTransaction ? { ...outcome, type: "transaction" } : outcome.results[0]) as OperationResult;
  if (isWhole) return responseOfAnySize(context.job, header, operation, result);
  return findRecords(memberHistory(context), transaction, outcome)
    .then((records) => streamedResult(context, header, result, records))
    .catch(failAfter(outcome));
}

function txn(request: TxnRequest, context: CallContext): Promise<object> {
  if (!replaceNegativeRevisions(request, context.member.host.compactRevision() > 0 ? 0 : -1))
    return runTxn(request, context);
  return runTxn(request, context).catch((error: unknown) => {
    throw hasCode(error, "SYNOD_ERR_FUTURE_REVISION") ? etcdError("mvcc: required revision has been compacted") : error;
  });
}

/**
 * Replaces each read's revision that is below `lowest` with one that the store never reaches, and returns whether there
 * was any. Such a read then fails only if its branch runs, as in etcd. etcd refuses negative revisions as compacted,
 * except for -1 before the first compaction.
 */
function replaceNegativeRevisions({ success, failure }: TxnRequest, lowest: number): boolean {
  let found = false;
  for (const { request_range: read, request_txn: nested } of [...success, ...failure]) {
    if (nested !== null && replaceNegativeRevisions(nested, lowest)) found = true;
    if (read === null || !read.revision.lessThan(lowest)) continue;
    Object.assign(read, { revision: Long.MAX_VALUE });
    found = true;
  }
  return found;
}

async function runTxn(request: TxnRequest, context: CallContext): Promise<object> {
  const transaction = toTransaction(request, context.member.host.limits.transaction.branchSteps);
  const parts = countOperations(transaction) + countCompares(transaction);
  if (parts > FREE_PARTS) context.reserve(parts * PART_BYTES, () => etcdError("too many requests"));
  const operation = { ...transaction, type: "transaction" } as const;
  if (!isReadOnly(transaction)) return run(context, operation);
  context.job.keepSeat();
  const result = await runReadOnly(context, transaction, isSerializable(request));
  const header = context.member.header(result.revision);
  return responseOfAnySize(context.job, header, operation, { ...result, type: "transaction" });
}

function isSerializable({ success, failure }: TxnRequest): boolean {
  const operations = [...success, ...failure];
  return operations.length > 0 && operations.every(({ request_range }) => request_range?.serializable === true);
}

async function compact(request: { readonly revision: Long }, context: CallContext): Promise<object> {
  try {
    await context.write({ type: "compact", revision: toCount(request.revision), retry: NO_RETRY });
  } catch (error) {
    if (!request.revision.isZero() || !hasCode(error, "SYNOD_ERR_COMPACTED")) throw error;
    // Like etcd, accept a compaction at revision 0 as a no-op, but only if nothing has been compacted yet.
    await context.member.catchUp();
    if (context.member.host.compactRevision() > 0) throw error;
  }
  // Wait until this member has applied the compaction, so that the client's next watch here sees it.
  await context.member.catchUp().catch(() => {});
  return { header: context.member.header() };
}
