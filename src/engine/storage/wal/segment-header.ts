import type { ByteReader } from "../../../base/codec/byte-reader.ts";
import type { ByteWriter } from "../../../base/codec/byte-writer.ts";
import type { Ballot } from "../../../paxos/ballot.ts";
import { readBallot, readSlot, writeBallot } from "../../../paxos/encoding.ts";
import type { Slot } from "../../../paxos/ids.ts";

/**
 * The beginning of the first batch of a segment. It repeats the state that must survive the deletion of older segments
 * (rule 21, promise outlives the log).
 *
 * The previous segment ends at this batch's `synced` position. Bytes after that position were never known to be
 * durable; this batch repeats any records from there that are still valid.
 */
export interface SegmentHeader {
  readonly segment: number;
  /**
   * The preallocated size of the segment file, to detect truncation. The file may be trimmed once a later segment
   * exists.
   */
  readonly sizeBytes: number;
  readonly promised: Ballot;
  readonly ownRound: number;
  readonly chosenThrough: Slot;
  /**
   * The slot of the newest snapshot when this header was written. From then on the directory must have this snapshot or
   * a newer one.
   */
  readonly snapshotSlot: Slot;
  /** Earlier segments are needed only for entries up to this slot. A snapshot that covers it replaces them. */
  readonly earlierSlot: number;
}

/** Size of an encoded header. */
export const SEGMENT_HEADER_BYTES = 72;

export function writeSegmentHeader(writer: ByteWriter, header: SegmentHeader): void {
  writeBallot(writer.u53(header.segment).u53(header.sizeBytes), header.promised)
    .u53(header.ownRound)
    .u53(header.chosenThrough)
    .u53(header.snapshotSlot)
    .u53(header.earlierSlot);
}

/** Throws `DecodeError`. */
export function readSegmentHeader(reader: ByteReader): SegmentHeader {
  return {
    segment: reader.u53(),
    sizeBytes: reader.u53(),
    promised: readBallot(reader),
    ownRound: reader.u53(),
    chosenThrough: readSlot(reader),
    snapshotSlot: readSlot(reader),
    earlierSlot: readSlot(reader),
  };
}
