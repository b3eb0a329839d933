import { ByteReader, DecodeError } from "../../../base/codec/byte-reader.ts";
import type { MemberId } from "../../../paxos/ids.ts";
import type { WalRecord } from "../../../paxos/records.ts";
import { type Batch, type BatchRead, type WalPosition, readBatch } from "../wal/batch-codec.ts";
import { corrupt, decodeOrCorrupt } from "../errors.ts";
import { readRecords } from "../wal/record-codec.ts";
import { readSegmentHeader, type SegmentHeader } from "../wal/segment-header.ts";
import { checkUnwritten, isBlankSector } from "./unwritten-space.ts";

/** The contents of a segment file. */
export interface SegmentBytes {
  readonly file: string;
  readonly segment: number;
  readonly bytes: Uint8Array;
}

/** A valid batch and its records. */
export interface ScannedBatch {
  readonly offset: number;
  readonly end: number;
  readonly sequence: number;
  readonly firstRecord: number;
  readonly synced: WalPosition;
  readonly records: readonly WalRecord[];
  readonly payloadBytes: number;
}

/** The number of the first record after a batch. */
export function recordAfter({ firstRecord, records }: ScannedBatch): number {
  return firstRecord + records.length;
}

/** The first batch of a segment, with the segment header. */
export interface SegmentStart {
  readonly header: SegmentHeader;
  readonly batch: ScannedBatch;
}

/**
 * Reads the first batch of a segment. Returns null when it is missing or torn: then nothing in the segment ever became
 * durable. Throws `SYNOD_ERR_CORRUPT` when it is corrupt.
 */
export function readSegmentStart(source: SegmentBytes, memberId: MemberId): SegmentStart | null {
  if (isBlankSector(source.bytes, 0)) return null;
  const { file, segment, bytes } = source;
  const read = readBatch(bytes, { memberId, segment, offset: 0 });
  if (read.kind === "unwritten" || read.kind === "torn") return null;
  if (read.kind === "bad") throw corrupt(file, 0, read.why);
  const { batch, end } = read;
  return decodeOrCorrupt(file, 0, () => {
    if (!batch.opensSegment) throw new DecodeError("the segment does not begin with a segment header");
    const reader = new ByteReader(batch.payload);
    const header = readSegmentHeader(reader);
    if (header.segment !== segment) throw new DecodeError(`the header belongs to segment ${header.segment}`);
    if (batch.synced.segment >= segment) throw new DecodeError("the previous segment does not have a lower number");
    return { header, batch: scanned(batch, 0, end, readRecords(reader, batch.recordCount)) };
  });
}

/**
 * Reads the batches after the first one of a segment. If the next segment says where this one ends, pass that as `end`:
 * everything before it was synced, so anything invalid is corruption. The last segment has no `end`. Its tail may be a
 * torn write, which is discarded.
 */
export function* readFollowingBatches(
  source: SegmentBytes,
  memberId: MemberId,
  first: ScannedBatch,
  end: number | null,
): Generator<ScannedBatch, void> {
  const { file, segment, bytes } = source;
  let last = first;
  while (last.end < (end ?? bytes.length)) {
    const offset = last.end;
    const read: BatchRead = isBlankSector(bytes, offset)
      ? { kind: "unwritten" }
      : readBatch(bytes, { memberId, segment, offset });
    if (read.kind === "bad") throw corrupt(file, offset, read.why);
    if (read.kind !== "batch") {
      if (end !== null)
        throw corrupt(file, offset, "no complete batch is here, but the next segment says that it was synced");
      checkUnwritten(file, bytes, {
        sequences: [last.sequence + 1],
        offset,
        end: read.kind === "torn" ? read.end : null,
      });
      break;
    }
    last = decodeOrCorrupt(file, offset, () => readFollowing(read.batch, last, { segment, offset }, read.end));
    yield last;
  }
  if (end !== null && last.end !== end) throw corrupt(file, end, "a batch crosses the end of the segment");
}

/**
 * Checks a segment whose first batch is missing or torn: it may contain only sectors of that batch. The batch was
 * either the one after `lastSequence`, or `lastSequence` written again (see `recoverWal`).
 */
export function checkUnopenedSegment({ file, bytes }: SegmentBytes, lastSequence: number): void {
  checkUnwritten(file, bytes, { sequences: [lastSequence, lastSequence + 1], offset: 0, end: null });
}

function readFollowing(batch: Batch, last: ScannedBatch, place: WalPosition, end: number): ScannedBatch {
  if (batch.opensSegment) throw new DecodeError("there is a segment header in the middle of the segment");
  if (batch.sequence !== last.sequence + 1)
    throw new DecodeError(`batch ${batch.sequence} follows batch ${last.sequence}`);
  if (batch.firstRecord !== recordAfter(last)) throw new DecodeError("records before this batch are missing");
  if (batch.synced.segment !== place.segment || batch.synced.offset !== place.offset) {
    throw new DecodeError("the batch before this one was not synced");
  }
  return scanned(batch, place.offset, end, readRecords(new ByteReader(batch.payload), batch.recordCount));
}

function scanned(batch: Batch, offset: number, end: number, records: WalRecord[]): ScannedBatch {
  const { sequence, firstRecord, synced, payload } = batch;
  return { offset, end, sequence, firstRecord, synced, records, payloadBytes: payload.length };
}
