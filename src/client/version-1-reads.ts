import type { ByteReader } from "../codec/byte-reader.ts";
import type { ByteWriter } from "../codec/byte-writer.ts";
import { keysWithPrefix, rangeAfter } from "../state/key-range.ts";
import { getQuery, type Query, type QueryResult } from "../state/queries.ts";
import type { KeyRecord } from "../state/records.ts";

/*
 * The read requests of the previous release's clients. Members still answer them, so that applications can be updated
 * after the cluster.
 *
 *     get      local u8, key bytes
 *     range    local u8, limit u32, prefix bytes, hasAfter u8, after bytes if so
 *     get reply      revision u53, found u8, record if found
 *     range reply    revision u53, more u8, count u32, (key bytes, record) each
 *     record   createRevision u53, modRevision u53, version u53, value bytes
 */

/** The two kinds of legacy read. */
export type OldForm = "get" | "range";

export function readOldGet(reader: ByteReader): Query {
  return getQuery(reader.bytes());
}

export function readOldRange(reader: ByteReader): Query {
  const limit = reader.u32();
  const range = keysWithPrefix(reader.bytes());
  const after = reader.boolean() ? reader.bytes() : undefined;
  return { type: "range", ...rangeAfter(range, after), revision: 0, limit };
}

/** Appends the response in the format that matches the request, without its kind and id. */
export function writeOldReply(writer: ByteWriter, form: OldForm, result: QueryResult & { type: "range" }): void {
  const { revision, items, more } = result;
  writer.u53(revision);
  if (form === "get") {
    const [record] = items;
    if (record === undefined) writer.u8(0);
    else writeOldRecord(writer.u8(1), record);
    return;
  }
  writer.u8(more ? 1 : 0).u32(items.length);
  for (const item of items) writeOldRecord(writer.bytes(item.key), item);
}

function writeOldRecord(writer: ByteWriter, { createRevision, modRevision, version, value }: KeyRecord): void {
  writer.u53(createRevision).u53(modRevision).u53(version).bytes(value);
}
