import { type ByteReader, DecodeError } from "../../base/codec/byte-reader.ts";
import type { ByteWriter } from "../../base/codec/byte-writer.ts";
import { sizeOf } from "../read-range.ts";
import { readItems, readRangeResult, readRecord, writeItems, writeRangeResult, writeRecord } from "../record-codec.ts";
import type { OperationResult, TransactionResult } from "./transaction.ts";

/*
 *     transaction  revision u53, succeeded u8, results u32, then each:
 *       put          1 u8, revision u53, hasPrevious u8, record if so
 *       delete       2 u8, revision u53, deleted u53, items
 *       range        3 u8, range result
 *       transaction  4 u8, transaction
 */

const PUT = 1;
const DELETE = 2;
const RANGE = 3;
const TRANSACTION = 4;
const MINIMUM_RESULT_BYTES = 10;

export function writeTransactionResult(writer: ByteWriter, { revision, succeeded, results }: TransactionResult): void {
  writer
    .u53(revision)
    .u8(succeeded ? 1 : 0)
    .u32(results.length);
  for (const result of results) writeOperationResult(writer, result);
}

function writeOperationResult(writer: ByteWriter, result: OperationResult): void {
  switch (result.type) {
    case "put":
      writer
        .u8(PUT)
        .u53(result.revision)
        .u8(result.previous === null ? 0 : 1);
      if (result.previous !== null) writeRecord(writer, result.previous);
      return;
    case "delete":
      return writeItems(writer.u8(DELETE).u53(result.revision).u53(result.deleted), result.previous);
    case "range":
      return writeRangeResult(writer.u8(RANGE), result);
    case "transaction":
      return writeTransactionResult(writer.u8(TRANSACTION), result);
  }
}

/** Reads the output of `writeTransactionResult`. Values are views. Throws `DecodeError`. */
export function readTransactionResult(reader: ByteReader): TransactionResult {
  const revision = reader.u53();
  const succeeded = reader.boolean();
  const results = reader.list(MINIMUM_RESULT_BYTES, () => readOperationResult(reader));
  return { revision, succeeded, results };
}

function readOperationResult(reader: ByteReader): OperationResult {
  const type = reader.u8();
  switch (type) {
    case PUT: {
      const revision = reader.u53();
      return { type: "put", revision, previous: reader.boolean() ? readRecord(reader) : null };
    }
    case DELETE: {
      const revision = reader.u53();
      return { type: "delete", revision, deleted: reader.u53(), previous: readItems(reader) };
    }
    case RANGE:
      return { type: "range", ...readRangeResult(reader) };
    case TRANSACTION:
      return { type: "transaction", ...readTransactionResult(reader) };
    default:
      throw new DecodeError(`unknown result of an operation: ${type}`);
  }
}

/** The size of the records in a result, as `MAX_ANSWER_BYTES` counts it. */
export function recordBytes({ results }: TransactionResult): number {
  let bytes = 0;
  for (const result of results) {
    if (result.type === "transaction") bytes += recordBytes(result);
    else if (result.type === "put") bytes += result.previous?.value.length ?? 0;
    else bytes += sizeOf(result.type === "range" ? result.items : result.previous);
  }
  return bytes;
}

/**
 * The result that the state machine records for retries: branch, revisions and counts. Records are left out, because
 * they could take any amount of memory.
 */
export function withoutRecords({ revision, succeeded, results }: TransactionResult): TransactionResult {
  return { revision, succeeded, results: results.map(forgetRecords) };
}

function forgetRecords(result: OperationResult): OperationResult {
  switch (result.type) {
    case "put":
      return result.previous === null ? result : { ...result, previous: null };
    case "delete":
      return { ...result, previous: [] };
    case "range":
      return { ...result, items: [] };
    case "transaction":
      return { type: "transaction", ...withoutRecords(result) };
  }
}
