import { type ByteReader, DecodeError } from "../../base/codec/byte-reader.ts";
import type { ByteWriter } from "../../base/codec/byte-writer.ts";
import type { DataRange } from "../own-keys.ts";
import { readRangeQuery, writeRangeQuery } from "../record-codec.ts";
import type { Compare, Operation, Relation, Transaction } from "./transaction.ts";

/*
 * A transaction is three lists, each with its length as a u32: compares, success, failure.
 *
 *     compare      target and relation u8, start bytes, end bytes, operand: u53, lease i64 or value bytes
 *     put          1 u8, flags u8, key bytes, value bytes, lease i64 and TTL u53 if their flags are set
 *     delete       2 u8, returnPrevious u8, start bytes, end bytes
 *     range        3 u8, query
 *     transaction  4 u8, transaction
 */

/** Neither reorder nor extend this list: a compare's first byte is 4 times its target's index, plus its relation's. */
const RELATIONS: readonly Relation[] = ["equal", "notEqual", "greater", "less"];
/** Only append: a target's index is part of a compare's first byte. */
const TARGETS: readonly Compare["target"][] = [
  "version",
  "createRevision",
  "modRevision",
  "lease",
  "value",
  "fencingToken",
];

const PUT = 1;
const DELETE = 2;
const RANGE = 3;
const TRANSACTION = 4;

const HAS_VALUE = 1;
const HAS_LEASE = 2;
const RETURN_PREVIOUS = 4;
const HAS_TTL = 8;
/** The flag for `dataOnly`. It shares a byte with a compare's target and relation, or a delete's `returnPrevious`. */
const DATA_ONLY = 128;

/** The maximum nesting depth, so that malicious input cannot overflow the stack. */
export const MAX_DEPTH = 128;
const MINIMUM_COMPARE_BYTES = 13;
const MINIMUM_OPERATION_BYTES = 6;

export function writeTransaction(writer: ByteWriter, { compares, success, failure }: Transaction): void {
  writer.u32(compares.length);
  for (const compare of compares) writeCompare(writer, compare);
  for (const operations of [success, failure]) {
    writer.u32(operations.length);
    for (const operation of operations) writeOperation(writer, operation);
  }
}

function writeCompare(writer: ByteWriter, compare: Compare): void {
  writeRange(writer, TARGETS.indexOf(compare.target) * RELATIONS.length + RELATIONS.indexOf(compare.relation), compare);
  if (compare.target === "value") writer.bytes(compare.operand);
  else if (compare.target === "lease") writer.i64(compare.operand);
  else writer.u53(compare.operand);
}

function writeRange(writer: ByteWriter, flags: number, { start, end, dataOnly }: DataRange): void {
  writer
    .u8(dataOnly ? flags | DATA_ONLY : flags)
    .bytes(start)
    .bytes(end);
}

function writeOperation(writer: ByteWriter, operation: Operation): void {
  switch (operation.type) {
    case "put": {
      const { key, value, lease, ttlMs, returnPrevious } = operation;
      const flags =
        (value === null ? 0 : HAS_VALUE) | (lease === null ? 0 : HAS_LEASE) | (ttlMs === undefined ? 0 : HAS_TTL);
      writer
        .u8(PUT)
        .u8(flags | (returnPrevious ? RETURN_PREVIOUS : 0))
        .bytes(key);
      if (value !== null) writer.bytes(value);
      if (lease !== null) writer.i64(lease);
      if (ttlMs !== undefined) writer.u53(ttlMs);
      return;
    }
    case "delete":
      return writeRange(writer.u8(DELETE), operation.returnPrevious ? 1 : 0, operation);
    case "range":
      return writeRangeQuery(writer.u8(RANGE), operation);
    case "transaction":
      return writeTransaction(writer.u8(TRANSACTION), operation);
  }
}

/** Reads the output of `writeTransaction`. Keys and values are views. Throws `DecodeError`. */
export function readTransaction(reader: ByteReader, depth = 1): Transaction {
  if (depth > MAX_DEPTH) throw new DecodeError(`more than ${MAX_DEPTH} nested transactions`);
  const compares = reader.list(MINIMUM_COMPARE_BYTES, () => readRanged(reader, readCompare));
  const success = readOperations(reader, depth);
  return { compares, success, failure: readOperations(reader, depth) };
}

function readRanged<T extends DataRange>(reader: ByteReader, read: (reader: ByteReader, flags: number) => T): T {
  const flags = reader.u8();
  return flags < DATA_ONLY ? read(reader, flags) : { ...read(reader, flags - DATA_ONLY), dataOnly: true };
}

function readCompare(reader: ByteReader, byte: number): Compare {
  const target = TARGETS[Math.floor(byte / RELATIONS.length)];
  const relation = RELATIONS[byte % RELATIONS.length] as Relation;
  const start = reader.bytes();
  const end = reader.bytes();
  switch (target) {
    case "value":
      return { start, end, relation, target, operand: reader.bytes() };
    case "lease":
      return { start, end, relation, target, operand: reader.i64() };
    case undefined:
      throw new DecodeError(`unknown compare ${byte}`);
    default:
      return { start, end, relation, target, operand: reader.u53() };
  }
}

function readOperations(reader: ByteReader, depth: number): Operation[] {
  return reader.list(MINIMUM_OPERATION_BYTES, () => readOperation(reader, depth));
}

function readOperation(reader: ByteReader, depth: number): Operation {
  const type = reader.u8();
  switch (type) {
    case PUT:
      return readPut(reader);
    case DELETE:
      return readRanged(reader, readDelete);
    case RANGE:
      return readRangeQuery(reader);
    case TRANSACTION:
      return { type: "transaction", ...readTransaction(reader, depth + 1) };
    default:
      throw new DecodeError(`unknown operation ${type}`);
  }
}

function readDelete(reader: ByteReader, flags: number): Operation & { readonly type: "delete" } {
  if (flags > 1) throw new DecodeError(`unknown flags of a delete: ${flags}`);
  return { type: "delete", returnPrevious: flags === 1, start: reader.bytes(), end: reader.bytes() };
}

function readPut(reader: ByteReader): Operation {
  const flags = reader.u8();
  if (flags >= 2 * HAS_TTL) throw new DecodeError(`unknown flags of a put: ${flags}`);
  const key = reader.bytes();
  const value = flags & HAS_VALUE ? reader.bytes() : null;
  const lease = flags & HAS_LEASE ? reader.i64() : null;
  const returnPrevious = (flags & RETURN_PREVIOUS) !== 0;
  if ((flags & HAS_TTL) === 0) return { type: "put", key, value, lease, returnPrevious };
  if (lease === null) throw new DecodeError("a put with a TTL cannot keep the key's lease");
  return { type: "put", key, value, lease, returnPrevious, ttlMs: reader.u53() };
}
