import { crc32 } from "node:zlib";
import { assert } from "../../../base/codec/assert.ts";
import { ByteReader, DecodeError } from "../../../base/codec/byte-reader.ts";
import { ByteWriter } from "../../../base/codec/byte-writer.ts";
import { crc32 as crc32OfFew } from "../../../base/codec/crc32.ts";
import { writeMemberId } from "../../../paxos/encoding.ts";
import type { MemberId } from "../../../paxos/ids.ts";
import {
  isZero,
  packSectors,
  SECTOR_BYTES,
  SECTOR_PAYLOAD_BYTES,
  SectorBuffer,
  sectorsFor,
  sectorTag,
  tagOf,
  unpackSectors,
} from "./sector.ts";

const MAGIC = 0x424e5953;
const HEADER_BYTES = 53;

// Checksums of headers and positions use our own crc32, because for so few bytes a call into zlib costs more.

/** The buffer for encoding batch headers. All batches reuse it. */
const headerWriter = new ByteWriter(HEADER_BYTES);
const placeWriter = new ByteWriter(32);

/** A position in the WAL. Segment 0 means "before the first segment". */
export interface WalPosition {
  readonly segment: number;
  readonly offset: number;
}

/**
 * Where a batch belongs. The checksums cover this position, which detects misdirected writes and segments from another
 * member.
 */
export interface BatchPlace extends WalPosition {
  readonly memberId: MemberId;
}

/** The unit of group commit: one write and one fdatasync make all its records durable, or none. */
export interface Batch {
  /** The batch's sequence number within this data directory, starting at 1. */
  readonly sequence: number;
  /** Whether this is the first batch of a segment. Its payload then begins with the segment header. */
  readonly opensSegment: boolean;
  /** The number of its first record. Records are counted from 1 since the directory was created. */
  readonly firstRecord: number;
  readonly recordCount: number;
  /**
   * The end of the synced part of the WAL at the time this batch was written. Everything before that position is
   * durable, so anything invalid there is corruption (rule 14, corrupt disk).
   */
  readonly synced: WalPosition;
  readonly payload: Uint8Array;
}

export type BatchRead =
  | { readonly kind: "batch"; readonly batch: Batch; readonly end: number }
  /** The first sector is all zero: no batch was written here. */
  | { readonly kind: "unwritten" }
  /** A torn write: the header is valid, but at least one sector of the batch was never written. */
  | { readonly kind: "torn"; readonly sequence: number; readonly end: number }
  /** The bytes are neither zero nor a valid batch. */
  | { readonly kind: "bad"; readonly why: string };

/** The size on disk of a batch with a payload of `payloadBytes`. */
export function batchBytes(payloadBytes: number): number {
  return sectorsFor(HEADER_BYTES + payloadBytes) * SECTOR_BYTES;
}

/**
 * Encodes a batch as sectors. They are in `buffer` and stay valid until its next use.
 *
 * The checksums include the member id, because it is unique to the directory and exists before the first segment. The
 * cluster id may be set only later, and would not add anything.
 */
export function encodeBatch(batch: Batch, place: BatchPlace, buffer = new SectorBuffer()): Uint8Array {
  const seed = placeChecksum(place);
  const writer = headerWriter
    .reset()
    .u32(MAGIC)
    .u8(batch.opensSegment ? 1 : 0)
    .u53(batch.sequence)
    .u32(batch.payload.length)
    .u53(batch.firstRecord)
    .u32(batch.recordCount)
    .u53(batch.synced.segment)
    .u53(batch.synced.offset)
    .u32(crc32(batch.payload, seed));
  writer.u32(crc32OfFew(writer.view(), seed));
  assert(writer.length === HEADER_BYTES, "a batch header has a fixed size");
  return packSectors(writer.view(), batch.payload, tagOf(batch.sequence), buffer);
}

/**
 * Reads the batch at `place.offset` of a segment. Never throws, whatever the bytes are. If `segment` is only a part of
 * the file, `offset` says where the batch is in that part. The `end` of the result refers to that part, too.
 */
export function readBatch(segment: Uint8Array, place: BatchPlace, offset = place.offset): BatchRead {
  if (offset + SECTOR_BYTES > segment.length) return { kind: "bad", why: "the segment ends inside a sector" };
  if (isZero(segment, offset, offset + SECTOR_BYTES)) return { kind: "unwritten" };
  try {
    return readWrittenBatch(segment, offset, placeChecksum(place));
  } catch (error) {
    if (error instanceof DecodeError) return { kind: "bad", why: error.message };
    throw error;
  }
}

function readWrittenBatch(segment: Uint8Array, offset: number, seed: number): BatchRead {
  const headerBytes = segment.subarray(offset, offset + HEADER_BYTES);
  const { header, payloadBytes, payloadChecksum } = readHeader(headerBytes, seed);
  const count = sectorsFor(HEADER_BYTES + payloadBytes);
  const end = offset + count * SECTOR_BYTES;
  if (end > segment.length) return { kind: "bad", why: "the batch is longer than its segment" };
  const tag = tagOf(header.sequence);
  let torn = false;
  for (let at = offset; at < end; at += SECTOR_BYTES) {
    if (sectorTag(segment, at) === tag) continue;
    if (!isZero(segment, at, at + SECTOR_BYTES))
      return { kind: "bad", why: `the sector at ${at} belongs to another batch` };
    torn = true;
  }
  if (torn) return { kind: "torn", sequence: header.sequence, end };
  const bytes = unpackSectors(segment, offset, count);
  const payload = bytes.subarray(HEADER_BYTES, HEADER_BYTES + payloadBytes);
  if (crc32(payload, seed) !== payloadChecksum) return { kind: "bad", why: "the payload does not match its checksum" };
  if (!isZero(bytes, HEADER_BYTES + payloadBytes, count * SECTOR_PAYLOAD_BYTES))
    return { kind: "bad", why: "the padding is not zero" };
  return { kind: "batch", batch: { ...header, payload }, end };
}

function readHeader(bytes: Uint8Array, seed: number) {
  const reader = new ByteReader(bytes);
  if (reader.u32() !== MAGIC) throw new DecodeError("there is no batch header");
  const opensSegment = reader.boolean();
  const sequence = reader.u53();
  const payloadBytes = reader.u32();
  const firstRecord = reader.u53();
  const recordCount = reader.u32();
  const synced = { segment: reader.u53(), offset: reader.u53() };
  const payloadChecksum = reader.u32();
  const expected = crc32(bytes.subarray(0, reader.position), seed);
  if (reader.u32() !== expected) throw new DecodeError("the batch header does not match its checksum");
  return { header: { sequence, opensSegment, firstRecord, recordCount, synced }, payloadBytes, payloadChecksum };
}

function placeChecksum(place: BatchPlace): number {
  return crc32OfFew(writeMemberId(placeWriter.reset(), place.memberId).u53(place.segment).u53(place.offset).view());
}
