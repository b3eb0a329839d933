import { type ByteReader, DecodeError } from "../base/codec/byte-reader.ts";
import type { ByteWriter } from "../base/codec/byte-writer.ts";
import { decodeAuthor } from "./owners/author.ts";
import {
  type KeyRecord,
  NO_LEASE,
  type RangeItem,
  type RangeOrder,
  type RangeQuery,
  type RangeResult,
  type RevisionFilter,
  type Stamp,
} from "./records.ts";

/*
 * The encoding of range queries and their results in the log and the client protocol. `bytes` fields have a u32 length
 * prefix.
 *
 *     query    flags u8, start bytes, end bytes, then the fields whose flags are set:
 *                revision u53, limit u53, filter (four u53), order u8
 *     result   revision u53, count u53, more u8, items u32, (key bytes, record) each
 *     record   createRevision u53, modRevision u53, version u53, flags u8, lease i64 if flag 1 is set, value bytes,
 *              stamp if flag 2 is set
 *     stamp    time u53, author text (empty: unknown)
 */

type RangeOperation = { readonly type: "range" } & RangeQuery;
type Writable<T> = { -readonly [Field in keyof T]: T[Field] };

const HAS_REVISION = 1;
const HAS_LIMIT = 2;
const ONLY_KEYS = 4;
const ONLY_COUNT = 8;
const HAS_FILTER = 16;
const HAS_ORDER = 32;
const DATA_ONLY = 64;
const LEASED_ONLY = 128;

const HAS_LEASE = 1;
const HAS_STAMP = 2;

const DESCENDING = 128;
/** Only append: a field's index is its number in an encoded query. */
const ORDER_BY: readonly RangeOrder["by"][] = ["key", "version", "createRevision", "modRevision", "value"];

/** The encoded size of a record with no lease and an empty value. */
const MINIMUM_RECORD_BYTES = 29;

export function writeRangeQuery(writer: ByteWriter, query: RangeQuery): void {
  const { start, end, revision, limit, only, filter, order } = query;
  let flags = only === "keys" ? ONLY_KEYS : only === "count" ? ONLY_COUNT : 0;
  if (revision !== 0) flags |= HAS_REVISION;
  if (limit !== 0) flags |= HAS_LIMIT;
  if (filter !== undefined) flags |= HAS_FILTER;
  if (order !== undefined) flags |= HAS_ORDER;
  if (query.dataOnly) flags |= DATA_ONLY;
  if (query.leasedOnly) flags |= LEASED_ONLY;
  writer.u8(flags).bytes(start).bytes(end);
  if (revision !== 0) writer.u53(revision);
  if (limit !== 0) writer.u53(limit);
  if (filter !== undefined) {
    writer.u53(filter.minModRevision).u53(filter.maxModRevision);
    writer.u53(filter.minCreateRevision).u53(filter.maxCreateRevision);
  }
  if (order !== undefined) writer.u8(ORDER_BY.indexOf(order.by) + (order.descending ? DESCENDING : 0));
}

/** Reads the output of `writeRangeQuery`. Throws `DecodeError`. */
export function readRangeQuery(reader: ByteReader): RangeOperation {
  const flags = reader.u8();
  if ((flags & ONLY_KEYS && flags & ONLY_COUNT) || (flags & DATA_ONLY && flags & LEASED_ONLY))
    throw new DecodeError(`unknown flags of a range: ${flags}`);
  const start = reader.bytes();
  const end = reader.bytes();
  const revision = flags & HAS_REVISION ? positive(reader.u53()) : 0;
  const limit = flags & HAS_LIMIT ? positive(reader.u53()) : 0;
  // Assign the optional fields one by one, because object spreads would take longer than the rest of the decoding.
  const query: Writable<RangeOperation> = { type: "range", start, end, revision, limit };
  if (flags & (ONLY_KEYS | ONLY_COUNT)) query.only = flags & ONLY_KEYS ? "keys" : "count";
  if (flags & HAS_FILTER) query.filter = readFilter(reader);
  if (flags & HAS_ORDER) query.order = readOrder(reader);
  if (flags & DATA_ONLY) query.dataOnly = true;
  if (flags & LEASED_ONLY) query.leasedOnly = true;
  return query;
}

/**
 * Rejects 0 in an optional field that is present. Zero is encoded by omitting the field, so that every query has
 * exactly one encoding.
 */
function positive(value: number): number {
  if (value === 0) throw new DecodeError("a range field is zero although its flag is set");
  return value;
}

function readFilter(reader: ByteReader): RevisionFilter {
  const [minModRevision, maxModRevision] = [reader.u53(), reader.u53()];
  return { minModRevision, maxModRevision, minCreateRevision: reader.u53(), maxCreateRevision: reader.u53() };
}

function readOrder(reader: ByteReader): RangeOrder {
  const byte = reader.u8();
  const by = ORDER_BY[byte % DESCENDING];
  if (by === undefined) throw new DecodeError(`unknown order ${byte}`);
  return { by, descending: byte >= DESCENDING };
}

export function writeRangeResult(writer: ByteWriter, { revision, count, more, items }: RangeResult): void {
  writer
    .u53(revision)
    .u53(count)
    .u8(more ? 1 : 0);
  writeItems(writer, items);
}

/** Reads the output of `writeRangeResult`. Values are views. Throws `DecodeError`. */
export function readRangeResult(reader: ByteReader): RangeResult {
  const revision = reader.u53();
  const count = reader.u53();
  const more = reader.boolean();
  return { revision, items: readItems(reader), more, count };
}

export function writeItems(writer: ByteWriter, items: readonly RangeItem[]): void {
  writer.u32(items.length);
  for (const item of items) writeRecord(writer.bytes(item.key), item);
}

export function readItems(reader: ByteReader): RangeItem[] {
  return reader.list(4 + MINIMUM_RECORD_BYTES, () => {
    // Name each field, because a spread would take longer than the decoding.
    const key = reader.bytes();
    const { createRevision, modRevision, version, lease, value, timeMs, author } = readRecord(reader);
    return { key, createRevision, modRevision, version, lease, value, timeMs, author };
  });
}

/** Whether a write has a stamp to send. Writes at state version 1 have none. */
export function hasTime(stamp: Stamp | undefined): stamp is Stamp {
  return stamp?.timeMs !== undefined;
}

export function writeStamp(writer: ByteWriter, { timeMs = 0, author = "" }: Stamp): void {
  writer.u53(timeMs).text(author);
}

export function readStamp(reader: ByteReader): Stamp {
  return { timeMs: reader.u53(), author: readAuthor(reader) };
}

export function readAuthor(reader: ByteReader): string | undefined {
  const bytes = reader.bytes();
  return bytes.length === 0 ? undefined : decodeAuthor(bytes);
}

export function writeRecord(writer: ByteWriter, record: KeyRecord): void {
  const stamp = hasTime(record) ? HAS_STAMP : 0;
  writer.u53(record.createRevision).u53(record.modRevision).u53(record.version);
  if (record.lease === NO_LEASE) writer.u8(stamp);
  else writer.u8(stamp | HAS_LEASE).i64(record.lease);
  writer.bytes(record.value);
  if (stamp !== 0) writeStamp(writer, record);
}

export function readRecord(reader: ByteReader): KeyRecord {
  const createRevision = reader.u53();
  const modRevision = reader.u53();
  const version = reader.u53();
  const flags = reader.u8();
  if (flags > (HAS_LEASE | HAS_STAMP)) throw new DecodeError(`unknown flags of a record: ${flags}`);
  const lease = flags & HAS_LEASE ? reader.i64() : NO_LEASE;
  const value = reader.bytes();
  if (!(flags & HAS_STAMP)) return { createRevision, modRevision, version, lease, value };
  return { createRevision, modRevision, version, lease, value, timeMs: reader.u53(), author: readAuthor(reader) };
}
