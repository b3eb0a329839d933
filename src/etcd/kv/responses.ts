import { setImmediate as nextTurn } from "node:timers/promises";
import type { Type } from "protobufjs";
import { cut, MAX_ANSWER_BYTES, sizeOf } from "../../state/read-range.ts";
import type { KeyRecord, RangeItem, RangeResult } from "../../state/records.ts";
import type {
  Operation,
  OperationResult,
  Transaction,
  TransactionResult,
} from "../../state/transactions/transaction.ts";
import { fromLeaseId } from "../proto/integers.ts";
import { encode, messageType } from "../proto/schema.ts";

const RANGE_RESPONSE = messageType("RangeResponse");
const DELETE_RESPONSE = messageType("DeleteRangeResponse");
const ITEMS_PER_TURN = 4_096;

/** A record as etcd's `KeyValue`. */
export function keyValue(key: Uint8Array, { createRevision, modRevision, version, value, lease }: KeyRecord): object {
  return { key, create_revision: createRevision, mod_revision: modRevision, version, value, lease: fromLeaseId(lease) };
}

function keyValues(items: readonly RangeItem[]): object[] {
  return items.map((item) => keyValue(item.key, item));
}

function rangeResponse(header: object, { items, more, count }: RangeResult): object {
  return { header, kvs: keyValues(items), more, count };
}

/** The response to a single operation. */
export function operationResponse(header: object, operation: Operation, result: OperationResult): object {
  switch (result.type) {
    case "range":
      return rangeResponse(header, result);
    case "put":
      if (result.previous === null || operation.type !== "put") return { header };
      return { header, prev_kv: keyValue(operation.key, result.previous) };
    case "delete":
      return { header, deleted: result.deleted, prev_kvs: keyValues(result.previous) };
    case "transaction":
      return transactionResponse(header, operation as Transaction, result);
  }
}

export function transactionResponse(header: object, transaction: Transaction, result: TransactionResult): object {
  const branch = result.succeeded ? transaction.success : transaction.failure;
  const responses = result.results.map((each, index) => nestedResponse(branch[index] as Operation, each));
  return { header, succeeded: result.succeeded, responses };
}

function nestedResponse(operation: Operation, result: OperationResult): object {
  const header = { revision: result.type === "transaction" ? 0 : result.revision };
  const response = operationResponse(header, operation, result);
  switch (result.type) {
    case "range":
      return { response_range: response };
    case "put":
      return { response_put: response };
    case "delete":
      return { response_delete_range: response };
    case "transaction":
      return { response_txn: response };
  }
}

/** Like `operationResponse`, but encodes a large response over several turns (rule 26, bounded work). */
export function responseOfAnySize(header: object, operation: Operation, result: OperationResult): object {
  if (result.type === "range" && sizeOf(result.items) > MAX_ANSWER_BYTES)
    return encodeInTurns(RANGE_RESPONSE, { header, more: result.more, count: result.count }, "kvs", result.items);
  if (result.type === "delete" && sizeOf(result.previous) > MAX_ANSWER_BYTES)
    return encodeInTurns(DELETE_RESPONSE, { header, deleted: result.deleted }, "prev_kvs", result.previous);
  return operationResponse(header, operation, result);
}

/** Protobuf merges concatenated messages, so each part can be encoded alone. */
async function encodeInTurns(type: Type, head: object, field: string, items: readonly RangeItem[]): Promise<object> {
  const parts = [encode(type, head)];
  for (let done = 0; done < items.length; await nextTurn()) {
    const part = cut(items.slice(done, done + ITEMS_PER_TURN), ITEMS_PER_TURN, MAX_ANSWER_BYTES);
    parts.push(encode(type, { [field]: keyValues(part) }));
    done += part.length;
  }
  return parts;
}
