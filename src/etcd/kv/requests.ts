import type Long from "long";
import { atLimit } from "../../base/limit-reached.ts";
import { Code } from "../../net/grpc/call.ts";
import type { KeyRange } from "../../store/key-range.ts";
import type { RangeOrder, RangeQuery, RevisionFilter } from "../../store/records.ts";
import { MAX_DEPTH } from "../../store/transactions/transaction-codec.ts";
import type { Compare, Operation, Relation, Transaction } from "../../store/transactions/transaction.ts";
import { EtcdError, etcdError } from "../errors.ts";
import { toCount, toLeaseId } from "../proto/integers.ts";
import type * as Proto from "../proto/kv.ts";

// These lists are indexed by the values of etcd's enums.
const SORT_ORDERS = ["none", "ascending", "descending"] as const;
const SORT_TARGETS: readonly RangeOrder["by"][] = ["key", "version", "createRevision", "modRevision", "value"];
const RELATIONS: readonly Relation[] = ["equal", "greater", "less", "notEqual"];
const TARGETS = ["version", "createRevision", "modRevision", "value", "lease"] as const;

const OPERANDS = { version: "version", createRevision: "create_revision", modRevision: "mod_revision" } as const;

export type RangeOperation = { readonly type: "range" } & RangeQuery;

export function toRange(request: Proto.RangeRequest): RangeOperation {
  const range: { -readonly [Field in keyof RangeOperation]: RangeOperation[Field] } = {
    type: "range",
    start: keyOf(request),
    end: request.range_end,
    revision: toCount(request.revision),
    limit: toCount(request.limit),
  };
  const [by, order] = [SORT_TARGETS[request.sort_target], SORT_ORDERS[request.sort_order]];
  if (by === undefined || order === undefined) throw etcdError("invalid sort option");
  if (by !== "key" || order === "descending") range.order = { by, descending: order === "descending" };
  if (request.count_only || request.keys_only) range.only = request.count_only ? "count" : "keys";
  const filter = toFilter(request);
  if (filter !== null) range.filter = filter;
  return range;
}

function toFilter(request: Proto.RangeRequest): RevisionFilter | null {
  const minModRevision = toCount(request.min_mod_revision);
  const maxModRevision = toMaximum(request.max_mod_revision);
  const minCreateRevision = toCount(request.min_create_revision);
  const maxCreateRevision = toMaximum(request.max_create_revision);
  if (minModRevision + maxModRevision + minCreateRevision + maxCreateRevision === 0) return null;
  return { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision };
}

/**
 * Converts an upper bound such as `max_mod_revision`. A negative bound excludes every key. It becomes 1, which has the
 * same effect, because the first write has revision 2.
 */
function toMaximum(revision: Long): number {
  return revision.isNegative() ? 1 : toCount(revision);
}

export function toPut(request: Proto.PutRequest): Operation & { readonly type: "put" } {
  const key = keyOf(request);
  if (request.ignore_value && request.value.length > 0) throw etcdError("value is provided");
  if (request.ignore_lease && !request.lease.isZero()) throw etcdError("lease is provided");
  const value = request.ignore_value ? null : request.value;
  const lease = request.ignore_lease ? null : toLeaseId(request.lease);
  return { type: "put", key, value, lease, returnPrevious: request.prev_kv };
}

export function toDelete(request: Proto.DeleteRangeRequest): Operation {
  return { type: "delete", start: keyOf(request), end: request.range_end, returnPrevious: request.prev_kv };
}

/** `allowed` is how much of the operation limit remains after the enclosing transactions. */
export function toTransaction(
  { compare, success, failure }: Proto.TxnRequest,
  allowed: number,
  depth = 1,
): Transaction {
  const left = allowed - Math.max(compare.length, success.length, failure.length);
  if (left < 0 || depth > MAX_DEPTH) throw atLimit("branchSteps", etcdError("too many operations in txn request"));
  const convert = (request: Proto.RequestOp): Operation => toOperation(request, left, depth);
  return { compares: compare.map(toCompare), success: success.map(convert), failure: failure.map(convert) };
}

function toOperation(request: Proto.RequestOp, allowed: number, depth: number): Operation {
  if (request.request_put !== null) return toPut(request.request_put);
  if (request.request_range !== null) return toRange(request.request_range);
  if (request.request_delete_range !== null) return toDelete(request.request_delete_range);
  if (request.request_txn !== null)
    return { type: "transaction", ...toTransaction(request.request_txn, allowed, depth + 1) };
  throw etcdError("key not found");
}

function toCompare(request: Proto.CompareRequest): Compare {
  const [start, end] = [keyOf(request), request.range_end];
  const [target, relation] = [TARGETS[request.target], RELATIONS[request.result]];
  if (target === undefined || relation === undefined)
    throw new EtcdError(Code.invalidArgument, "A compare has an unknown target or result.");
  if (target === "value") return { start, end, relation, target, operand: request.value };
  if (target === "lease") return { start, end, relation, target, operand: toLeaseId(request.lease) };
  const operand = request[OPERANDS[target]];
  if (operand.isNegative()) return constant({ start, end }, relation === "greater" || relation === "notEqual");
  return { start, end, relation, target, operand: toCount(operand) };
}

/** A compare that is always true or always false. It replaces one with a negative operand, which the store lacks. */
function constant(range: KeyRange, holds: boolean): Compare {
  return { ...range, relation: "less", target: "version", operand: holds ? Number.MAX_SAFE_INTEGER : 0 };
}

export function keyOf({ key }: { readonly key: Uint8Array }): Uint8Array {
  if (key.length === 0) throw etcdError("key is not provided");
  return key;
}
