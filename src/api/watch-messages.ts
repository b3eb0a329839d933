import type { ByteReader } from "../base/codec/byte-reader.ts";
import type { ByteWriter } from "../base/codec/byte-writer.ts";
import { hasTime, readRecord, readStamp, writeRecord, writeStamp } from "../store/record-codec.ts";
import type { Change } from "../store/records.ts";
import type { ChangeBatch, HistoryPosition, WatchRequest } from "../store/watch-types.ts";

/*
 * The messages for watches. One connection can have many. The client begins a watch with a request, whose id
 * names the watch from then on, and ends it with another.
 *
 *     watch     op u8, id u32, flags u8, start bytes, end bytes, position if flag 1 is set
 *               flags: 1 begin at the position, not with the next change; 2 puts only; 4 deletes only;
 *               2 and 4 together: leased keys only; 8 without the previous records; 16 omit large values
 *     unwatch   op u8, id u32 of the watch
 *
 * The member responds with
 *
 *     watching  kind u8, id u32, position       every change from the position on will be sent
 *     changes   kind u8, id u32, count u32, further ids u32 each, then the changes:
 *               next position, count u32, change each
 *     unwatched kind u8, id u32                 answers unwatch; the last message of a watch
 *     error     ends the watch, or refuses it; nothing follows
 *
 *     position  revision u53, skip u32          see HistoryPosition
 *     change    flags u8 (1 put, 2 has a previous record, 4 a deletion with a stamp, 8 values are omitted),
 *               revision u53, key bytes, record if put, previous record, stamp, the omitted values' size u32
 *
 * Everything before the next position has then been sent. Without changes, the message only reports progress. The
 * changes of a revision are in one message, unless they are very many or very large: the revision is complete once the
 * next position is in a later one.
 */

const AT_POSITION = 1;
/** The filters of a watch. Neither reorder nor extend them: the flag bits 2 and 4 of a request hold their index. */
const FILTERS = [undefined, "puts", "deletes", "leased"] as const;
const WITHOUT_PREVIOUS = 8;
const OMITS_VALUES = 16;

const PUT = 1;
const HAS_PREVIOUS = 2;
const HAS_STAMP = 4;
const HAS_OMITTED = 8;
const MINIMUM_CHANGE_BYTES = 13;

/** The parameters of a watch request. If `from` is null, the watch begins with the next change. */
export interface WatchOptions extends WatchRequest {
  /** Whether changes carry the previous record. */
  readonly previous: boolean;
}

export function writeWatchOptions(writer: ByteWriter, options: WatchOptions): void {
  const { start, end, from, only, previous, omitsValues } = options;
  const filter = (FILTERS.indexOf(only) << 1) | (omitsValues ? OMITS_VALUES : 0);
  writer.u8((from === null ? 0 : AT_POSITION) | filter | (previous ? 0 : WITHOUT_PREVIOUS));
  writer.bytes(start).bytes(end);
  if (from !== null) writePosition(writer, from);
}

export function readWatchOptions(reader: ByteReader): WatchOptions {
  const flags = reader.u8();
  const start = reader.bytes();
  const end = reader.bytes();
  const from = (flags & AT_POSITION) === 0 ? null : readPosition(reader);
  const previous = (flags & WITHOUT_PREVIOUS) === 0;
  const only = FILTERS[(flags >> 1) % FILTERS.length];
  return {
    start,
    end,
    from,
    previous,
    ...(only && { only }),
    ...((flags & OMITS_VALUES) !== 0 && { omitsValues: true }),
  };
}

export function writePosition(writer: ByteWriter, { revision, skip }: HistoryPosition): void {
  writer.u53(revision).u32(skip);
}

export function readPosition(reader: ByteReader): HistoryPosition {
  return { revision: reader.u53(), skip: reader.u32() };
}

export function writeChanges(writer: ByteWriter, { next, changes }: ChangeBatch, withPrevious: boolean): void {
  writePosition(writer, next);
  writer.u32(changes.length);
  for (const { key, revision, record, previous, deletion, omittedBytes } of changes) {
    const shown = withPrevious ? previous : null;
    const hasStamp = hasTime(deletion);
    const flags = (record === null ? 0 : PUT) | (shown === null ? 0 : HAS_PREVIOUS) | (hasStamp ? HAS_STAMP : 0);
    writer.u8(omittedBytes ? flags | HAS_OMITTED : flags);
    writer.u53(revision).bytes(key);
    if (record !== null) writeRecord(writer, record);
    if (shown !== null) writeRecord(writer, shown);
    if (hasStamp) writeStamp(writer, deletion);
    if (omittedBytes) writer.u32(omittedBytes);
  }
}

/** Decodes a batch of watch events. Keys and values are views into the message. */
export function readChanges(reader: ByteReader): ChangeBatch {
  const next = readPosition(reader);
  const count = reader.count(MINIMUM_CHANGE_BYTES);
  const changes: Change[] = [];
  for (let index = 0; index < count; index++) {
    const flags = reader.u8();
    const revision = reader.u53();
    const key = reader.bytes();
    const record = (flags & PUT) === 0 ? null : readRecord(reader);
    const previous = (flags & HAS_PREVIOUS) === 0 ? null : readRecord(reader);
    const deletion = (flags & HAS_STAMP) === 0 ? undefined : readStamp(reader);
    const omittedBytes = (flags & HAS_OMITTED) === 0 ? undefined : reader.u32();
    changes.push({ key, revision, record, previous, deletion, omittedBytes });
  }
  return { next, changes };
}
