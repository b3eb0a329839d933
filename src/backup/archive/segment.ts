import { createHash } from "node:crypto";
import { assert } from "../../base/codec/assert.ts";
import { ByteReader, DecodeError } from "../../base/codec/byte-reader.ts";
import { ByteWriter } from "../../base/codec/byte-writer.ts";
import { BACKUP_FORMAT } from "../../base/codec/formats.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { checkValue } from "../../paxos/value.ts";
import type { BackupStore } from "../files/backup-store.ts";
import { namePiece, type Piece, type Position } from "./piece.ts";

/**
 * A segment is one file:
 *
 *     first line   "synod segment", and `BACKUP_FORMAT`
 *     entries      each has its slot, and its value as in the log
 *
 * The digest in its name covers the rest of the name, and these bytes.
 */
const FIRST_LINE = Buffer.from(`synod segment ${BACKUP_FORMAT}\n`);
export const MAX_SEGMENT_BYTES = 32 * 1024 * 1024;

export interface SegmentEntry {
  readonly slot: number;
  readonly value: Uint8Array;
}

/** A part of a cluster's chosen log. */
export interface Segment extends Pick<Piece, "cluster" | "branch" | "atMs" | "lateMs"> {
  readonly from: Pick<Position, "slot">;
  /** A member had this position after the last entry. */
  readonly to: Position;
  /** In the order of their slots. Entries without commands may be left out. */
  readonly entries: readonly SegmentEntry[];
}

/** Stores a segment durably. It is safe to repeat. Throws any error from the store. */
export async function addSegment(store: BackupStore, { from, to, entries, ...about }: Segment): Promise<Piece> {
  const writer = new ByteWriter().raw(FIRST_LINE);
  for (const { slot, value } of entries) writer.u53(slot).bytes(value);
  const bytes = writer.view();
  assert(from.slot < to.slot && bytes.length <= MAX_SEGMENT_BYTES, "a segment has slots, and a bounded size");
  const piece = seal({ ...to, ...about, kind: "segment", afterSlot: from.slot, bytes: bytes.length }, bytes);
  await store.put(piece.name, bytes);
  return piece;
}

/** Throws `SYNOD_ERR_BAD_BACKUP`, and any error from the store. */
export async function readSegment(store: BackupStore, piece: Piece): Promise<SegmentEntry[]> {
  const bytes = await store.read(piece.name, async (parts) => {
    const read: Uint8Array[] = [];
    let room = Math.min(piece.bytes, MAX_SEGMENT_BYTES);
    for await (const part of parts) {
      room -= part.length;
      if (room < 0) throw badSegment("it is too long");
      read.push(part);
    }
    return Buffer.concat(read);
  });
  if (seal(piece, bytes).name !== piece.name) throw badSegment("its bytes or its name were changed");
  if (!FIRST_LINE.equals(bytes.subarray(0, FIRST_LINE.length))) throw badSegment("it has another format");
  try {
    return readEntries(new ByteReader(bytes.subarray(FIRST_LINE.length)));
  } catch (error) {
    throw error instanceof DecodeError ? badSegment(error.message) : error;
  }
}

function readEntries(reader: ByteReader): SegmentEntry[] {
  const entries: SegmentEntry[] = [];
  while (reader.remaining > 0) {
    const entry = { slot: reader.u53(), value: reader.bytes() };
    checkValue(entry.value);
    entries.push(entry);
  }
  return entries;
}

function seal(piece: Omit<Piece, "name">, bytes: Uint8Array): Piece {
  return namePiece(piece, createHash("sha256").update(namePiece(piece, "").name).update(bytes).digest("hex"));
}

function badSegment(why: string): SynodError {
  return new SynodError("SYNOD_ERR_BAD_BACKUP", `This is not a segment that this release can read: ${why}.`);
}
