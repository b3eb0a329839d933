import { type ByteReader, DecodeError } from "../base/codec/byte-reader.ts";
import type { ByteWriter } from "../base/codec/byte-writer.ts";
import type { SynodError } from "../base/errors/synod-error.ts";
import { fromErrorBody } from "../base/errors/error-body.ts";
import { readResult, type Result, writeResult } from "../store/results.ts";
import type { QueryResult } from "../store/queries.ts";
import { readQueryResult, writeQueryResult } from "./query-codec.ts";
import type { Status } from "./types.ts";
import { readChanges, readPosition, writePosition } from "./watch-messages.ts";
import type { ChangeBatch, HistoryPosition } from "../store/watch-types.ts";

/*
 *     reply     kind u8, id u32, then by kind:
 *       result  as src/store/results.ts encodes it
 *       read    as query-codec.ts encodes it
 *       status  JSON text
 *       leaving nothing; the id is 0
 *       error   code text, message text, retryable u8, outcomeUnknown u8, details JSON text (empty: none)
 *
 * watch-messages.ts describes the replies to watches.
 */

export type Reply =
  | { readonly type: "result"; readonly id: number; readonly result: Result }
  | { readonly type: "read"; readonly id: number; readonly result: QueryResult }
  | { readonly type: "status"; readonly id: number; readonly status: Status }
  | { readonly type: "watching"; readonly id: number; readonly from: HistoryPosition }
  /** `ids` lists the other watches that get the same changes. */
  | { readonly type: "changes"; readonly id: number; readonly ids: readonly number[]; readonly batch: ChangeBatch }
  | { readonly type: "unwatched"; readonly id: number }
  | { readonly type: "leaving"; readonly id: number }
  | { readonly type: "error"; readonly id: number; readonly error: SynodError };

const RESULT = 1;
const STATUS = 4;
const ERROR = 5;
const READ = 6;
const WATCHING = 7;
const CHANGES = 8;
const UNWATCHED = 9;
const LEAVING = 10;

export function writeResultReply(writer: ByteWriter, id: number, result: Result): void {
  writeResult(writer.u8(RESULT).u32(id), result);
}

export function writeReadReply(writer: ByteWriter, id: number, result: QueryResult): void {
  writeQueryResult(writer.u8(READ).u32(id), result);
}

export function writeStatusReply(writer: ByteWriter, id: number, status: Status): void {
  writer.u8(STATUS).u32(id).text(JSON.stringify(status));
}

export function writeErrorReply(writer: ByteWriter, id: number, error: SynodError): void {
  const { retryable, outcomeUnknown } = error.kind;
  writer
    .u8(ERROR)
    .u32(id)
    .text(error.code)
    .text(error.message)
    .u8(retryable ? 1 : 0)
    .u8(outcomeUnknown ? 1 : 0);
  writer.text(error.details === undefined ? "" : JSON.stringify(error.details));
}

export function writeWatchingReply(writer: ByteWriter, id: number, from: HistoryPosition): void {
  writePosition(writer.u8(WATCHING).u32(id), from);
}

/**
 * The part of a `changes` reply that names its watches. It is followed by the output of `writeChanges`, which is the
 * same for all watches.
 */
export function writeChangesHead(writer: ByteWriter, [first = 0, ...others]: readonly number[]): void {
  writer.u8(CHANGES).u32(first).u32(others.length);
  for (const id of others) writer.u32(id);
}

export function writeUnwatchedReply(writer: ByteWriter, id: number): void {
  writer.u8(UNWATCHED).u32(id);
}

export function writeLeavingReply(writer: ByteWriter, id: number): void {
  writer.u8(LEAVING).u32(id);
}

/** Reads the next reply of a message. Values are views into the message. Throws `DecodeError`. */
export function readReply(reader: ByteReader): Reply {
  const kind = reader.u8();
  const id = reader.u32();
  switch (kind) {
    case RESULT:
      return { type: "result", id, result: readResult(reader) };
    case READ:
      return { type: "read", id, result: readQueryResult(reader) };
    case STATUS:
      return { type: "status", id, status: readJson(reader.text()) as Status };
    case ERROR:
      return { type: "error", id, error: readError(reader) };
    case WATCHING:
      return { type: "watching", id, from: readPosition(reader) };
    case CHANGES:
      return { type: "changes", id, ids: reader.list(4, () => reader.u32()), batch: readChanges(reader) };
    case UNWATCHED:
      return { type: "unwatched", id };
    case LEAVING:
      return { type: "leaving", id };
    default:
      throw new DecodeError(`unknown reply ${kind}`);
  }
}

function readError(reader: ByteReader): SynodError {
  const code = reader.text();
  const message = reader.text();
  const retryable = reader.boolean();
  const outcomeUnknown = reader.boolean();
  const text = reader.text();
  const details = text === "" ? undefined : (readJson(text) as Record<string, unknown>);
  return fromErrorBody({ code, message, retryable, outcomeUnknown, details });
}

function readJson(text: string): object {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    throw new DecodeError("not valid JSON");
  }
  if (typeof value !== "object" || value === null) throw new DecodeError("not a JSON object");
  return value;
}
