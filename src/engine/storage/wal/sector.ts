import { Buffer } from "node:buffer";
import { assert } from "../../../base/codec/assert.ts";

/**
 * The unit that a disk writes atomically. The last four bytes of each sector in the WAL are the tag of its batch. A tag
 * is never 0, so a sector that is all zero was never written, and any other sector identifies its batch.
 */
export const SECTOR_BYTES = 512;
/** Bytes of a sector that a batch can use. */
export const SECTOR_PAYLOAD_BYTES = 508;

const ZEROS = Buffer.alloc(64 * 1024);

/** The tag of the batch numbered `sequence`: 1 to 2^32 - 1. */
export function tagOf(sequence: number): number {
  return (sequence % 0xffffffff) + 1;
}

/** The number of sectors that a batch of `bytes` bytes needs. */
export function sectorsFor(bytes: number): number {
  return Math.ceil(bytes / SECTOR_PAYLOAD_BYTES);
}

/** A buffer for the sectors of a batch. All batches reuse it, so that a write allocates no memory. */
export class SectorBuffer {
  /** The largest batch that uses the shared buffer. A larger one gets a temporary buffer of its own. */
  static readonly MAX_KEPT_BYTES = 1024 * 1024;
  #bytes = new Uint8Array(16 * 1024);

  /** Returns `length` bytes with undefined contents. The caller may use them until the next call. */
  take(length: number): Uint8Array {
    if (length > SectorBuffer.MAX_KEPT_BYTES) return new Uint8Array(length);
    if (length > this.#bytes.length) this.#bytes = new Uint8Array(Math.max(length, this.#bytes.length * 2));
    return this.#bytes.subarray(0, length);
  }
}

/** Distributes the header and the payload of a batch over sectors, and pads the last one with zeros. */
export function packSectors(header: Uint8Array, payload: Uint8Array, tag: number, buffer: SectorBuffer): Uint8Array {
  assert(header.length < SECTOR_PAYLOAD_BYTES, "a batch header fits into one sector");
  const count = sectorsFor(header.length + payload.length);
  const sectors = buffer.take(count * SECTOR_BYTES);
  sectors.set(header);
  let from = 0;
  for (let start = 0; start < sectors.length; start += SECTOR_BYTES) {
    const at = start === 0 ? header.length : start;
    const end = start + SECTOR_PAYLOAD_BYTES;
    const length = Math.min(payload.length - from, end - at);
    sectors.set(length === payload.length ? payload : payload.subarray(from, from + length), at);
    if (at + length < end) sectors.fill(0, at + length, end);
    writeTag(sectors, end, tag);
    from += length;
  }
  assert(from === payload.length, "the sectors contain the whole batch");
  return sectors;
}

function writeTag(bytes: Uint8Array, at: number, tag: number): void {
  bytes[at] = tag;
  bytes[at + 1] = tag >>> 8;
  bytes[at + 2] = tag >>> 16;
  bytes[at + 3] = tag >>> 24;
}

/** The reverse of `packSectors`: the batch in `count` sectors from `offset` on, including the padding. */
export function unpackSectors(segment: Uint8Array, offset: number, count: number): Uint8Array {
  const batch = new Uint8Array(count * SECTOR_PAYLOAD_BYTES);
  for (let index = 0; index < count; index++) {
    const from = offset + index * SECTOR_BYTES;
    batch.set(segment.subarray(from, from + SECTOR_PAYLOAD_BYTES), index * SECTOR_PAYLOAD_BYTES);
  }
  return batch;
}

/** The tag of the sector at `offset`, which must be inside `segment`. */
export function sectorTag(segment: Uint8Array, offset: number): number {
  const at = offset + SECTOR_PAYLOAD_BYTES;
  // Read the little-endian u32 by hand. A restart does this for every sector, and creating a DataView would be slower.
  return (
    ((segment[at] as number) |
      ((segment[at + 1] as number) << 8) |
      ((segment[at + 2] as number) << 16) |
      ((segment[at + 3] as number) << 24)) >>>
    0
  );
}

/** Whether every byte from `from` up to `to` is zero. */
export function isZero(bytes: Uint8Array, from: number, to: number): boolean {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  for (let at = from; at < to; at += ZEROS.length) {
    const end = Math.min(to, at + ZEROS.length);
    if (buffer.compare(ZEROS, 0, end - at, at, end) !== 0) return false;
  }
  return true;
}
