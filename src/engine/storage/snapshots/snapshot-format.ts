import { bound } from "../../../base/codec/bound.ts";
import { crc32 } from "node:zlib";
import { ByteReader, DecodeError } from "../../../base/codec/byte-reader.ts";
import { ByteWriter } from "../../../base/codec/byte-writer.ts";
import { readBallot, readConfiguration, readSlot, writeBallot, writeConfiguration } from "../../../paxos/encoding.ts";
import type { SnapshotHandle } from "../../../paxos/records.ts";
import { decodeOrCorrupt } from "../errors.ts";
import type { FileHandle } from "../interface.ts";
import { readEpochs, writeEpochs } from "../../../paxos/epochs.ts";

const CRC32_POLYNOMIAL = 0xedb88320;

const MAGIC = 0x534e5953;
const VERSION = 1;
const CHECKSUM_BYTES = 4;
/** The header begins with the magic number, the version and the length of its body. */
const PREFIX_BYTES = 12;
const MAX_HEADER_BYTES = 64 * 1024;

/** Bytes of state in a chunk. A checksum follows each chunk. Only the last chunk can be shorter. */
export const CHUNK_BYTES = 64 * 1024;
/** The size of a chunk including its checksum. */
export const CHECKSUMMED_CHUNK_BYTES = CHUNK_BYTES + CHECKSUM_BYTES;
/** This many chunks are read at once, because each read has to wait for another thread. */
export const CHUNKS_PER_READ = bound("chunksPerRead", 16);

/** The beginning of a snapshot file. */
export interface SnapshotHeader {
  readonly handle: SnapshotHandle;
  /** Bytes of state. */
  readonly size: number;
}

/** How to read the chunks of a snapshot file. */
export interface SnapshotShape {
  readonly header: SnapshotHeader;
  readonly headerBytes: number;
  /** Whether to try to fix a checksum mismatch by correcting a single flipped bit. */
  readonly salvage: boolean;
}

/** Encodes the header. Its length does not depend on `size`, so it can be written last, when the size is known. */
export function encodeSnapshotHeader(header: SnapshotHeader): Uint8Array {
  const { handle, size } = header;
  const writer = new ByteWriter().u53(size).u53(handle.slot).u53(handle.configurationSlot);
  writeBallot(writer, handle.leaderBallot).u53(handle.leaderChanges);
  writeBallot(writer, handle.promised).text(handle.cluster).u53(handle.checksum);
  writeConfiguration(writer, handle.configuration);
  writeEpochs(writer, handle.epochs);
  const body = writer.view();
  const bytes = new ByteWriter().u32(MAGIC).u32(VERSION).u32(body.length).raw(body);
  return bytes.u32(crc32(bytes.view())).take();
}

/** Reads and validates the header, and checks the file length. Throws `SYNOD_ERR_CORRUPT`. */
export async function readSnapshotHeader(path: string, file: FileHandle, salvage = false): Promise<SnapshotShape> {
  const fileBytes = await file.size();
  const bytes = await file.read(0, Math.min(fileBytes, MAX_HEADER_BYTES));
  return decodeOrCorrupt(path, 0, () => {
    const { header, headerBytes } = decodeSnapshotHeader(bytes, salvage);
    const expected = headerBytes + header.size + Math.ceil(header.size / CHUNK_BYTES) * CHECKSUM_BYTES;
    if (fileBytes !== expected) throw new DecodeError(`the file has ${fileBytes} bytes, not ${expected}`);
    return { header, headerBytes, salvage };
  });
}

function matches(bytes: Uint8Array, found: number, stored: number, salvage: boolean): boolean {
  return found === stored || (salvage && correctFlippedBit(bytes, found, stored));
}

/**
 * Corrects one flipped bit in the header's prefix by trying each bit, because the prefix itself locates the checksum.
 */
function correctPrefix(bytes: Uint8Array): void {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const flip = (bit: number): void => view.setUint8(bit >>> 3, view.getUint8(bit >>> 3) ^ (1 << (bit % 8)));
  for (let bit = 0; bit < 8 * PREFIX_BYTES; bit++) {
    flip(bit);
    const end = PREFIX_BYTES + view.getUint32(PREFIX_BYTES - 4, true);
    if (end + CHECKSUM_BYTES <= bytes.length && crc32(bytes.subarray(0, end)) === view.getUint32(end, true)) return;
    flip(bit);
  }
}

function decodeSnapshotHeader(bytes: Uint8Array, salvage: boolean) {
  if (salvage && bytes.length >= PREFIX_BYTES) correctPrefix(bytes);
  const reader = new ByteReader(bytes);
  if (reader.u32() !== MAGIC) throw new DecodeError("there is no snapshot header");
  const version = reader.u32();
  if (version !== VERSION) throw new DecodeError(`unknown snapshot version ${version}`);
  const body = new ByteReader(reader.bytes());
  const checksummed = bytes.subarray(0, reader.position);
  if (!matches(checksummed, crc32(checksummed), reader.u32(), salvage))
    throw new DecodeError("the header does not match its checksum");
  const header = readBody(body);
  body.end();
  return { header, headerBytes: reader.position };
}

function readBody(body: ByteReader): SnapshotHeader {
  const size = body.u53();
  const slot = readSlot(body);
  const configurationSlot = readSlot(body);
  const leaderBallot = readBallot(body);
  const leaderChanges = body.u53();
  const promised = readBallot(body);
  const cluster = body.text();
  const checksum = body.u53();
  const configuration = readConfiguration(body);
  const handle = { slot, configuration, configurationSlot, leaderBallot, leaderChanges, promised, cluster, checksum };
  return { handle: { ...handle, epochs: readEpochs(body) }, size };
}

/**
 * Reads and checks the chunks from `index` up to `end` (exclusive), but at most `CHUNKS_PER_READ` of them. May use
 * `memory` as the read buffer. Throws `SYNOD_ERR_CORRUPT`.
 */
export async function readChunks(
  path: string,
  file: FileHandle,
  { header, headerBytes, salvage }: SnapshotShape,
  [index, end]: readonly [number, number],
  memory: Uint8Array,
): Promise<Uint8Array[]> {
  const offset = headerBytes + index * CHECKSUMMED_CHUNK_BYTES;
  const count = Math.min(end - index, CHUNKS_PER_READ.value);
  const bytes = await file.read(offset, count * CHECKSUMMED_CHUNK_BYTES, memory);
  return Array.from({ length: count }, (_, place) => {
    const start = place * CHECKSUMMED_CHUNK_BYTES;
    return decodeOrCorrupt(path, offset + start, () => {
      const reader = new ByteReader(bytes.subarray(start));
      const chunk = reader.raw(Math.min(CHUNK_BYTES, header.size - (index + place) * CHUNK_BYTES));
      if (!matches(chunk, chunkChecksum(chunk, header.handle.slot, index + place), reader.u32(), salvage))
        throw new DecodeError(`chunk ${index + place} does not match its checksum`);
      return chunk;
    });
  });
}

/** The checksum of a chunk. It also covers the slot and the index of the chunk. */
export function chunkChecksum(chunk: Uint8Array, slot: number, index: number): number {
  return crc32(chunk, crc32(new ByteWriter(16).u53(slot).u53(index).view()));
}

/**
 * Corrects `bytes` in place if one flipped bit explains why their CRC-32 is `found` instead of `stored`. Returns
 * whether it does. Each bit changes the checksum in its own way, whatever the other bits are.
 *
 * In 64 KiB, about one in 8,000 larger corruptions looks like one bit. So only a salvage may use this.
 */
function correctFlippedBit(bytes: Uint8Array, found: number, stored: number): boolean {
  const difference = found ^ stored;
  // If the two checksums differ in just one bit, the stored checksum has the flipped bit and the data is intact.
  if ((difference & (difference - 1)) === 0) return true;
  for (let bit = 8 * bytes.length - 1, effect = 1; bit >= 0; bit--) {
    effect = (effect >>> 1) ^ (effect % 2 === 0 ? 0 : CRC32_POLYNOMIAL);
    if (effect !== difference) continue;
    bytes[bit >>> 3] = (bytes[bit >>> 3] as number) ^ (1 << (bit % 8));
    return true;
  }
  return false;
}
