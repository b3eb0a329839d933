import { type ByteReader, DecodeError } from "../base/codec/byte-reader.ts";
import type { ByteWriter } from "../base/codec/byte-writer.ts";
import type { LeaseStatus, ListedContender, LocksPage, Query, QueryResult } from "../store/queries.ts";
import {
  readAuthor,
  readRangeQuery,
  readRangeResult,
  writeRangeQuery,
  writeRangeResult,
} from "../store/record-codec.ts";

/*
 * Queries and their results in the client protocol.
 *
 *     query    kind u8, then by kind:
 *       range    as src/store/record-codec.ts encodes it
 *       lease    id i64, keys u8
 *       leases   nothing; or, as kind 4, the id i64 after which the list goes on
 *       ttls     keys u32, key bytes each
 *       locks    prefix bytes, revision u53, limit u53, brief u8, position
 *       size     prefix bytes
 *       deletion key bytes, revision u53
 *       history  start bytes, end bytes, time u53
 *     result   kind u8, then by kind:
 *       range    as src/store/record-codec.ts encodes it
 *       lease    revision u53, found u8, status if found, more u8, keys u32, key bytes each
 *       leases   revision u53, more u8, count u32, status each
 *       ttls     revision u53, count u32, then for each: found u8, remaining u53 if found
 *       locks    revision u53, position of the next page, count u32, then for each contender:
 *                key bytes, value bytes, lease i64, token u53, place u53, count u53, remaining u53, author text,
 *                the times of joining and of the turn, orEarlier u8
 *       size     revision u53, bytes u53
 *       deletion revision u53, the deletion's revision u53 or 0, author text, time
 *       history  revision u53, oldest u53, first time, lastEarlier u53, firstLater u53, count u32, then for each:
 *                author text, bytes u53
 *     time     found u8, then if found: milliseconds u53
 *     position found u8, then if found: start bytes, skip u53
 *     status   id i64, ttl u53, remaining u53, both in milliseconds
 */

const RANGE = 1;
const LEASE = 2;
const LEASES = 3;
const LATER_LEASES = 4;
const TTLS = 5;
const LOCKS = 6;
const SIZE = 7;
const DELETION = 8;
const HISTORY = 9;
const STATUS_BYTES = 24;
const CONTENDER_BYTES = 48;

export function writeQuery(writer: ByteWriter, query: Query): void {
  switch (query.type) {
    case "range":
      return writeRangeQuery(writer.u8(RANGE), query);
    case "lease":
      return void writer
        .u8(LEASE)
        .i64(query.id)
        .u8(query.keys ? 1 : 0);
    case "leases":
      return void (query.after === undefined ? writer.u8(LEASES) : writer.u8(LATER_LEASES).i64(query.after));
    case "locks":
      writer.u8(LOCKS).bytes(query.prefix).u53(query.revision).u53(query.limit).u8(Number(query.brief));
      return writePosition(writer, query.from ?? null);
    case "deletion":
      return void writer.u8(DELETION).bytes(query.key).u53(query.revision);
    case "history":
      return void writer.u8(HISTORY).bytes(query.start).bytes(query.end).u53(query.timeMs);
    case "size":
      return void writer.u8(SIZE).bytes(query.prefix);
    case "ttls":
      writer.u8(TTLS).u32(query.keys.length);
      for (const key of query.keys) writer.bytes(key);
  }
}

/** Decodes a query. Throws `DecodeError`. */
export function readQuery(reader: ByteReader): Query {
  const kind = reader.u8();
  switch (kind) {
    case RANGE:
      return readRangeQuery(reader);
    case LEASE:
      return { type: "lease", id: reader.i64(), keys: reader.boolean() };
    case LEASES:
      return { type: "leases" };
    case LATER_LEASES:
      return { type: "leases", after: reader.i64() };
    case TTLS:
      return { type: "ttls", keys: reader.list(4, () => reader.bytes()) };
    case SIZE:
      return { type: "size", prefix: reader.bytes() };
    case DELETION:
      return { type: "deletion", key: reader.bytes(), revision: reader.u53() };
    case HISTORY:
      return { type: "history", start: reader.bytes(), end: reader.bytes(), timeMs: reader.u53() };
    case LOCKS: {
      const [prefix, revision, limit, brief] = [reader.bytes(), reader.u53(), reader.u53(), reader.boolean()];
      const from = readPosition(reader);
      return { type: "locks", prefix, revision, limit, brief, ...(from && { from }) };
    }
    default:
      throw new DecodeError(`unknown query ${kind}`);
  }
}

export function writeQueryResult(writer: ByteWriter, result: QueryResult): void {
  switch (result.type) {
    case "range":
      return writeRangeResult(writer.u8(RANGE), result);
    case "lease":
      writer
        .u8(LEASE)
        .u53(result.revision)
        .u8(result.lease === null ? 0 : 1);
      if (result.lease !== null) writeLeaseStatus(writer, result.lease);
      writer.u8(result.more ? 1 : 0).u32(result.keys.length);
      for (const key of result.keys) writer.bytes(key);
      return;
    case "leases":
      writer
        .u8(LEASES)
        .u53(result.revision)
        .u8(result.more ? 1 : 0)
        .u32(result.leases.length);
      for (const lease of result.leases) writeLeaseStatus(writer, lease);
      return;
    case "locks":
      writePosition(writer.u8(LOCKS).u53(result.revision), result.next);
      writer.u32(result.contenders.length);
      for (const contender of result.contenders) writeContender(writer, contender);
      return;
    case "size":
      return void writer.u8(SIZE).u53(result.revision).u53(result.bytes);
    case "deletion":
      writer
        .u8(DELETION)
        .u53(result.revision)
        .u53(result.deletion?.revision ?? 0);
      return writeTime(writer.text(result.deletion?.author ?? ""), result.deletion?.timeMs);
    case "history":
      writeTime(writer.u8(HISTORY).u53(result.revision).u53(result.oldest), result.firstMs);
      writer.u53(result.lastEarlier).u53(result.firstLater).u32(result.authors.length);
      for (const { author = "", bytes } of result.authors) writer.text(author).u53(bytes);
      return;
    case "ttls":
      writer.u8(TTLS).u53(result.revision).u32(result.remainingMs.length);
      for (const ms of result.remainingMs) writeTime(writer, ms ?? undefined);
  }
}

/** Decodes a query's result. Keys and values are views into the message. Throws `DecodeError`. */
export function readQueryResult(reader: ByteReader): QueryResult {
  const kind = reader.u8();
  switch (kind) {
    case RANGE:
      return { type: "range", ...readRangeResult(reader) };
    case LEASE: {
      const revision = reader.u53();
      const lease = reader.boolean() ? readLeaseStatus(reader) : null;
      const more = reader.boolean();
      return { type: "lease", revision, lease, more, keys: reader.list(4, () => reader.bytes()) };
    }
    case LEASES: {
      const revision = reader.u53();
      const more = reader.boolean();
      return { type: "leases", revision, more, leases: reader.list(STATUS_BYTES, () => readLeaseStatus(reader)) };
    }
    case TTLS: {
      const revision = reader.u53();
      return { type: "ttls", revision, remainingMs: reader.list(1, () => readTime(reader) ?? null) };
    }
    case SIZE:
      return { type: "size", revision: reader.u53(), bytes: reader.u53() };
    case DELETION: {
      const revision = reader.u53();
      const deletion = { revision: reader.u53(), author: readAuthor(reader), timeMs: readTime(reader) };
      return { type: "deletion", revision, deletion: deletion.revision === 0 ? null : deletion };
    }
    case HISTORY: {
      const head = { revision: reader.u53(), oldest: reader.u53(), firstMs: readTime(reader) };
      const [lastEarlier, firstLater] = [reader.u53(), reader.u53()];
      const authors = reader.list(12, () => ({ author: readAuthor(reader), bytes: reader.u53() }));
      return { type: "history", ...head, lastEarlier, firstLater, authors };
    }
    case LOCKS: {
      const [revision, next] = [reader.u53(), readPosition(reader)];
      return { type: "locks", revision, next, contenders: reader.list(CONTENDER_BYTES, () => readContender(reader)) };
    }
    default:
      throw new DecodeError(`unknown result of a query: ${kind}`);
  }
}

function writePosition(writer: ByteWriter, position: LocksPage["next"]): void {
  void (position === null ? writer.u8(0) : writer.u8(1).bytes(position.start).u53(position.skip));
}

function readPosition(reader: ByteReader): LocksPage["next"] {
  return reader.boolean() ? { start: reader.bytes(), skip: reader.u53() } : null;
}

function writeTime(writer: ByteWriter, ms: number | undefined): void {
  void (ms === undefined ? writer.u8(0) : writer.u8(1).u53(ms));
}

function readTime(reader: ByteReader): number | undefined {
  return reader.boolean() ? reader.u53() : undefined;
}

function writeContender(writer: ByteWriter, contender: ListedContender): void {
  const { key, value, lease, token, place, count, remainingMs, author = "" } = contender;
  writer.bytes(key).bytes(value).i64(lease).u53(token).u53(place).u53(count).u53(remainingMs);
  writeTime(writer.text(author), contender.joinedMs);
  writeTime(writer, contender.heldSinceMs);
  writer.u8(contender.orEarlier ? 1 : 0);
}

function readContender(reader: ByteReader): ListedContender {
  const [key, value, lease, token] = [reader.bytes(), reader.bytes(), reader.i64(), reader.u53()];
  const [place, count, remainingMs] = [reader.u53(), reader.u53(), reader.u53()];
  const who = { author: readAuthor(reader), joinedMs: readTime(reader), heldSinceMs: readTime(reader) };
  return { key, value, lease, token, place, count, remainingMs, ...who, orEarlier: reader.boolean() || undefined };
}

function writeLeaseStatus(writer: ByteWriter, { id, ttlMs, remainingMs }: LeaseStatus): void {
  writer.i64(id).u53(ttlMs).u53(remainingMs);
}

function readLeaseStatus(reader: ByteReader): LeaseStatus {
  return { id: reader.i64(), ttlMs: reader.u53(), remainingMs: reader.u53() };
}
