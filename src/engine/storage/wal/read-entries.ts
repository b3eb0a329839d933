import { ByteReader } from "../../../base/codec/byte-reader.ts";
import type { MemberId } from "../../../paxos/ids.ts";
import type { WalRecord } from "../../../paxos/records.ts";
import { corrupt, decodeOrCorrupt } from "../errors.ts";
import { join, segmentName } from "../directory/directory-layout.ts";
import type { FileHandle, FileSystem, OpenMode } from "../interface.ts";
import { type Batch, readBatch } from "./batch-codec.ts";
import { readRecords } from "./record-codec.ts";
import { readSegmentHeader, type SegmentHeader } from "./segment-header.ts";
import type { SlotRun } from "./segment-index.ts";

/** The WAL of one member. */
export interface WalDirectory {
  readonly fileSystem: FileSystem;
  /** The directory that contains the segments. */
  readonly directory: string;
  readonly memberId: MemberId;
}

/**
 * Reads the values of consecutive slots from one WAL segment. Stops before `maxBytes` is exceeded, but returns at least
 * one. These bytes were synced, so anything invalid in them throws `SYNOD_ERR_CORRUPT` (rule 14, corrupt disk).
 */
export async function readRun(wal: WalDirectory, run: SlotRun, maxBytes: number): Promise<Uint8Array[]> {
  const file = join(wal.directory, segmentName(run.segment));
  const bytes = await withSegment(wal, run.segment, "read", (handle) => handle.read(run.offset, run.end - run.offset));
  const newest = new Map<number, Uint8Array>();
  for (let at = 0; at < run.end - run.offset;) {
    const offset = run.offset + at;
    const read = readBatch(bytes, { memberId: wal.memberId, segment: run.segment, offset }, at);
    if (read.kind !== "batch") throw corrupt(file, offset, read.kind === "bad" ? read.why : "a synced batch is gone");
    for (const record of decodeOrCorrupt(file, offset, () => contentsOf(read.batch).records))
      if (record.type === "accepted" || record.type === "learned") newest.set(record.slot, record.value);
    at = read.end;
  }
  const values: Uint8Array[] = [];
  let total = 0;
  for (let slot = run.firstSlot; slot <= run.lastSlot; slot++) {
    const value = newest.get(slot);
    if (value === undefined) throw corrupt(file, run.offset, `slot ${slot} was written here, but is missing`);
    total += value.length;
    if (total > maxBytes && values.length > 0) break;
    values.push(value);
  }
  return values;
}

/** Opens the file of a segment for `use`, and closes it afterwards. */
export async function withSegment<T>(
  { fileSystem, directory }: WalDirectory,
  segment: number,
  mode: OpenMode,
  use: (handle: FileHandle) => Promise<T>,
): Promise<T> {
  const handle = await fileSystem.open(join(directory, segmentName(segment)), mode);
  try {
    return await use(handle);
  } finally {
    await handle.close();
  }
}

/** Decodes the payload of a batch. Throws `DecodeError`. */
export function contentsOf(batch: Batch): { header: SegmentHeader | null; records: WalRecord[] } {
  const reader = new ByteReader(batch.payload);
  const header = batch.opensSegment ? readSegmentHeader(reader) : null;
  return { header, records: readRecords(reader, batch.recordCount) };
}
