import { basename } from "node:path";
import { ByteReader } from "../../src/base/codec/byte-reader.ts";
import type { MemberId } from "../../src/paxos/ids.ts";
import type { WalRecord } from "../../src/paxos/records.ts";
import { readBatch } from "../../src/engine/storage/wal/batch-codec.ts";
import { readRecord } from "../../src/engine/storage/wal/record-codec.ts";
import { readSegmentHeader } from "../../src/engine/storage/wal/segment-header.ts";
import { isBatchWrite, type TracedDisk } from "./traced-disk.ts";
import type { SystemCall } from "./strace.ts";

/** A WAL record of a member. */
export interface DurableRecord {
  readonly record: WalRecord;
  readonly write: SystemCall;
  /** From this moment on, a start after a power loss finds the record. Infinity if it never does. */
  readonly durableAt: number;
}

/**
 * All records that a member wrote to `directory`. A start reads them only if it also finds their segment, the member's
 * identity and the bootstrap record.
 */
export function durableRecords(
  calls: readonly SystemCall[],
  { directory, memberId }: { readonly directory: string; readonly memberId: MemberId },
  disk: TracedDisk,
): DurableRecord[] {
  return calls.filter(isBatchWrite).flatMap((write) => {
    const needed = [write.target, `${directory}/identity.json`, `${directory}/bootstrap.json`];
    const durableAt = Math.max(...needed.map((path) => disk.durableAt(path, write.returnedAt)));
    return recordsOf(write, memberId).map((record) => ({ record, write, durableAt }));
  });
}

function recordsOf({ target, bytes, offset }: SystemCall, memberId: MemberId): WalRecord[] {
  if (offset === null) throw new Error("a write to the log has no offset");
  const segment = new Uint8Array(offset + bytes.length);
  segment.set(bytes, offset);
  const read = readBatch(segment, { segment: Number.parseInt(basename(target), 10), offset, memberId });
  if (read.kind !== "batch") throw new Error(`the write to ${target} at ${offset} is not a batch: ${read.kind}`);
  const reader = new ByteReader(read.batch.payload);
  if (read.batch.opensSegment) readSegmentHeader(reader);
  const records: WalRecord[] = [];
  while (reader.remaining > 0) records.push(readRecord(reader));
  return records;
}
