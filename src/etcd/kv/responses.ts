import protobuf, { type Type } from "protobufjs";
import type { Job } from "../../net/scheduler/job.ts";
import { cut, MAX_ANSWER_BYTES, sizeOf } from "../../store/read-range.ts";
import type { KeyRecord, RangeItem, RangeResult } from "../../store/records.ts";
import type { Steps } from "../../store/steps.ts";
import type {
  Operation,
  OperationResult,
  Transaction,
  TransactionResult,
} from "../../store/transactions/transaction.ts";
import { fromLeaseId } from "../proto/integers.ts";
import { encode, messageType } from "../proto/schema.ts";

export const RANGE_RESPONSE = messageType("RangeResponse");
export const DELETE_RESPONSE = messageType("DeleteRangeResponse");
export const TXN_RESPONSE = messageType("TxnResponse");
export const RESPONSE_OP = messageType("ResponseOp");
const ITEMS_PER_STEP = 512;
const LENGTH_DELIMITED = 2;

/** The field of `ResponseOp` for each type of result. */
export const NESTED_FIELDS = {
  range: "response_range",
  put: "response_put",
  delete: "response_delete_range",
  transaction: "response_txn",
} as const;

/** A record as etcd's `KeyValue`. */
export function keyValue(key: Uint8Array, { createRevision, modRevision, version, value, lease }: KeyRecord): object {
  return { key, create_revision: createRevision, mod_revision: modRevision, version, value, lease: fromLeaseId(lease) };
}

export function keyValues(items: readonly RangeItem[]): object[] {
  return items.map((item) => keyValue(item.key, item));
}

/** One protobuf writer for all ranges. A new one would double its buffer many times, and leave much garbage. */
const recordWriter = protobuf.Writer.create();

/** Encodes at most one page of records as a response of `type` in which only the list `field` is set. */
export function encodeRecords(items: readonly RangeItem[], type = RANGE_RESPONSE, field = "kvs"): Uint8Array {
  return type.encode({ [field]: keyValues(items) }, recordWriter.reset()).finish();
}

function rangeResponse(header: object, { items, more, count }: RangeResult): object {
  return { header, kvs: keyValues(items), more, count };
}

/** The response to a single operation. */
function operationResponse(header: object, operation: Operation, result: OperationResult): object {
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

function transactionResponse(header: object, transaction: Transaction, result: TransactionResult): object {
  const branch = result.succeeded ? transaction.success : transaction.failure;
  const responses = result.results.map((each, index) => nestedResponse(branch[index] as Operation, each));
  return { header, succeeded: result.succeeded, responses };
}

function nestedResponse(operation: Operation, result: OperationResult): object {
  return { [NESTED_FIELDS[result.type]]: operationResponse(nestedHeader(result), operation, result) };
}

export function nestedHeader(result: OperationResult): object {
  return { revision: result.type === "transaction" ? 0 : result.revision };
}

/** The response to an operation. A large one is encoded in the job's time slices (rule 26, bounded work). */
export function responseOfAnySize(job: Job, header: object, operation: Operation, result: OperationResult): object {
  if (result.type === "put" || stepsFor(result) <= 1) return operationResponse(header, operation, result);
  return job.compute(encodeInSteps(header, operation, result));
}

/** About how many steps it takes to encode a result. Counting stops early in a long list. */
function stepsFor(result: OperationResult): number {
  if (result.type === "put") return 0;
  if (result.type === "transaction") return result.results.reduce((sum, each) => sum + stepsFor(each), 0);
  const items = result.type === "range" ? result.items : result.previous;
  return items.length > ITEMS_PER_STEP ? Infinity : items.length / ITEMS_PER_STEP + sizeOf(items) / MAX_ANSWER_BYTES;
}

/** Encodes a large response in parts, yielding between them. This works as protobuf merges concatenated messages. */
function* encodeInSteps(
  header: object,
  operation: Operation,
  result: Exclude<OperationResult, { type: "put" }>,
): Steps<Uint8Array[]> {
  if (result.type === "range")
    return yield* encodeItems(RANGE_RESPONSE, { header, more: result.more, count: result.count }, "kvs", result.items);
  if (result.type === "delete")
    return yield* encodeItems(DELETE_RESPONSE, { header, deleted: result.deleted }, "prev_kvs", result.previous);
  const { success, failure } = operation as Transaction;
  const parts = [encode(TXN_RESPONSE, { header, succeeded: result.succeeded })];
  for (const [index, each] of result.results.entries()) {
    const step = (result.succeeded ? success : failure)[index] as Operation;
    if (each.type === "put" || stepsFor(each) <= 1) {
      parts.push(encode(TXN_RESPONSE, { responses: [nestedResponse(step, each)] }));
    } else {
      const nested = yield* encodeInSteps(nestedHeader(each), step, each);
      parts.push(...asField(TXN_RESPONSE, "responses", asField(RESPONSE_OP, NESTED_FIELDS[each.type], nested)));
    }
    yield;
  }
  return parts;
}

function* encodeItems(type: Type, head: object, field: string, items: readonly RangeItem[]): Steps<Uint8Array[]> {
  const parts = [encode(type, head)];
  for (let done = 0; done < items.length; yield) {
    const part = cut(items.slice(done, done + ITEMS_PER_STEP), ITEMS_PER_STEP, MAX_ANSWER_BYTES);
    parts.push(encode(type, { [field]: keyValues(part) }));
    done += part.length;
  }
  return parts;
}

/** Makes an encoded message a field of another. */
export function asField<Part extends { readonly length: number }>(
  type: Type,
  field: string,
  parts: readonly Part[],
): (Part | Uint8Array)[] {
  const tag = ((type.fields[field] as protobuf.Field).id << 3) | LENGTH_DELIMITED;
  const length = parts.reduce((sum, part) => sum + part.length, 0);
  return [protobuf.Writer.create().uint32(tag).uint32(length).finish(), ...parts];
}
