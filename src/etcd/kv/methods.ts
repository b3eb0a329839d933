import type Long from "long";
import { NO_RETRY } from "../../state/commands.ts";
import { MAX_KEY_BYTES } from "../../state/limits.ts";
import { NO_LEASE, type RangeResult } from "../../state/records.ts";
import type { Operation, OperationResult } from "../../state/transactions/transaction.ts";
import { type Method, unary } from "../method.ts";
import { toCount } from "../proto/integers.ts";
import type { DeleteRangeRequest, PutRequest, RangeRequest, TxnRequest } from "../proto/kv.ts";
import type { Store } from "../store.ts";
import { isReadOnly, runReadOnly } from "./read-only.ts";
import { type RangeOperation, toDelete, toPut, toRange, toTransaction } from "./requests.ts";
import { responseOfAnySize } from "./responses.ts";
import { only, transact } from "./transact.ts";
import { isCutShort, readWholeRange } from "./whole-range.ts";

export const KV_METHODS: readonly Method[] = [
  unary(["etcdserverpb.KV/Range", "kv/range", "RangeRequest", "RangeResponse"], range),
  unary(["etcdserverpb.KV/Put", "kv/put", "PutRequest", "PutResponse"], put),
  unary(["etcdserverpb.KV/DeleteRange", "kv/deleterange", "DeleteRangeRequest", "DeleteRangeResponse"], deleteRange),
  unary(["etcdserverpb.KV/Txn", "kv/txn", "TxnRequest", "TxnResponse"], txn),
  unary(["etcdserverpb.KV/Compact", "kv/compaction", "CompactionRequest", "HeaderResponse"], compact),
];

async function range(request: RangeRequest, store: Store): Promise<object> {
  const query = toRange(request);
  store.job.keepSeat();
  let result = await (request.serializable ? readSerializable(store, query) : store.read(query));
  if (isCutShort(query, result)) {
    const revision = query.revision === 0 ? result.revision : query.revision;
    result = { ...result, ...(await readWholeRange(store, { ...query, revision }, result.items)) };
  }
  return responseOfAnySize(store.job, store.member.header(result.revision), query, result);
}

/** Works without a quorum. If there is a quorum, the read sees every write that this member has acknowledged. */
function readSerializable(store: Store, query: RangeOperation): Promise<RangeResult & { readonly type: "range" }> {
  const { lagsOwnResponses, hasLeader } = store.member;
  if (!lagsOwnResponses || !hasLeader) return store.read(query, "local");
  return store.read(query).catch(() => store.read(query, "local"));
}

async function put(request: PutRequest, store: Store): Promise<object> {
  const operation = toPut(request);
  const { key, value, lease, returnPrevious } = operation;
  if (value === null || lease !== NO_LEASE || returnPrevious || key.length > MAX_KEY_BYTES)
    return run(store, operation);
  // A plain put is cheaper than a transaction on every member.
  const { revision } = await store.write({ type: "put", key, value, prevRevision: null, retry: NO_RETRY });
  return { header: store.member.header(revision) };
}

function deleteRange(request: DeleteRangeRequest, store: Store): Promise<object> {
  return run(store, toDelete(request));
}

async function run(store: Store, operation: Operation): Promise<object> {
  store.job.keepSeat();
  const { revision, results } = await transact(store, only(operation));
  return responseOfAnySize(store.job, store.member.header(revision), operation, results[0] as OperationResult);
}

async function txn(request: TxnRequest, store: Store): Promise<object> {
  const transaction = toTransaction(request);
  store.job.keepSeat();
  const result = await (isReadOnly(transaction)
    ? runReadOnly(store, transaction, isSerializable(request))
    : transact(store, transaction));
  const header = store.member.header(result.revision);
  return responseOfAnySize(
    store.job,
    header,
    { ...transaction, type: "transaction" },
    { ...result, type: "transaction" },
  );
}

function isSerializable({ success, failure }: TxnRequest): boolean {
  const operations = [...success, ...failure];
  return operations.length > 0 && operations.every(({ request_range }) => request_range?.serializable === true);
}

async function compact(request: { readonly revision: Long }, store: Store): Promise<object> {
  await store.write({ type: "compact", revision: toCount(request.revision), retry: NO_RETRY });
  // The client's next watch on this member must find the history compacted.
  await store.member.catchUp().catch(() => {});
  return { header: store.member.header() };
}
