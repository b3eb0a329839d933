import { corrupt } from "../errors.ts";
import { isZero, SECTOR_BYTES, sectorTag, tagOf } from "../wal/sector.ts";

/**
 * A sector with at most this many bits set still counts as blank, to tolerate bit rot. The start of a batch cannot be
 * mistaken for one, because its magic number alone has more.
 */
const MAX_DECAYED_BITS = 8;
/**
 * Garbage within this distance of the WAL's end counts as corruption, because a misdirected write covers a page, and
 * may have replaced the last batches.
 */
const PAGE_BYTES = 4096;

/** The batch that a crash may have interrupted. */
export interface TornBatch {
  /** The sequence numbers that the interrupted batch may have, ascending. */
  readonly sequences: readonly number[];
  readonly offset: number;
  /** The offset at which the interrupted batch would end; null if its header was not written. */
  readonly end: number | null;
}

/**
 * Checks the rest of a segment after the last valid batch (rule 14, corrupt disk). It may hold sectors of one torn
 * batch. Each batch is written only after the previous one is synced. So a sector of a later batch proves that this one
 * was synced, and is corrupt.
 *
 * Batches follow each other without a gap. So noise behind blank space is where no batch has been, and is ignored.
 */
export function checkUnwritten(file: string, bytes: Uint8Array, { sequences, offset, end }: TornBatch): void {
  let tags = sequences.map(tagOf);
  const firstTag = tags[0] as number;
  let writtenEnd = end ?? offset;
  for (let at = offset; at < bytes.length; at += SECTOR_BYTES) {
    const bits = bitsInSector(bytes, at);
    if (bits <= 1) continue;
    const tag = at + SECTOR_BYTES <= bytes.length ? sectorTag(bytes, at) : 0;
    if (tags.includes(tag) && at < (end ?? bytes.length)) {
      tags = [tag];
      writtenEnd = Math.max(writtenEnd, at + SECTOR_BYTES);
      continue;
    }
    const isLaterBatch = tag !== 0 && (tag - firstTag) >>> 0 <= (2 * bytes.length) / SECTOR_BYTES;
    if (isLaterBatch || (bits > MAX_DECAYED_BITS && at < writtenEnd + PAGE_BYTES))
      throw corrupt(file, at, `data follows the incomplete batch at ${offset}`);
  }
}

/** Whether the sector at `at` holds zeros, apart from a few flipped bits. No batch begins with such a sector. */
export function isBlankSector(bytes: Uint8Array, at: number): boolean {
  return bitsInSector(bytes, at) <= MAX_DECAYED_BITS;
}

/** Counts the bits that are set, and stops soon after `MAX_DECAYED_BITS`. */
function bitsInSector(bytes: Uint8Array, at: number): number {
  const end = Math.min(bytes.length, at + SECTOR_BYTES);
  if (bytes[at] === 0 && isZero(bytes, at, end)) return 0;
  let bits = 0;
  for (let index = at; index < end && bits <= MAX_DECAYED_BITS; index++)
    for (let byte = bytes[index] as number; byte !== 0; byte &= byte - 1) bits += 1;
  return bits;
}
