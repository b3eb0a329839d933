import { ByteReader, DecodeError } from "../base/codec/byte-reader.ts";
import type { ByteWriter } from "../base/codec/byte-writer.ts";
import type { FrozenTable, StateTable } from "../engine/state/state-table.ts";

/** The last report of an archiver. It is replicated, so it outlives that archiver and any member. */
export interface ArchiveMark {
  /** Grows by one with each change. */
  readonly version: number;
  /** Whether an archiver has reported, and nobody has said since that it is gone for good. */
  readonly expected: boolean;
  /** The archiver still needs the log above this slot. */
  readonly neededAbove: number;
  /** The archive can restore this slot and revision. Both are 0 if it can restore nothing. */
  readonly slot: number;
  readonly revision: number;
  /** No unarchived write is older than this time, in milliseconds since 1970 by a member's clock. */
  readonly sinceMs: number;
  /** Empty while the archiver works. */
  readonly error: string;
}

export const NO_MARK: ArchiveMark = {
  version: 0,
  expected: false,
  neededAbove: 0,
  slot: 0,
  revision: 0,
  sinceMs: 0,
  error: "",
};

export class ArchiveTable implements StateTable {
  readonly recordKind = 21;
  readonly size = 0;
  mark = NO_MARK;
  /** The last slot that changed etcd's users. Such a write has no revision. */
  usersSlot = 0;

  /** Does nothing unless the mark has the next version. */
  swap(mark: ArchiveMark): void {
    if (mark.version === this.mark.version + 1) this.mark = mark;
  }

  freeze(): FrozenTable {
    const { mark, usersSlot } = this;
    return { size: 0, writeCounters: (writer) => void writeMark(writer, mark).u53(usersSlot), *writeRecords() {} };
  }

  readCounters(reader: ByteReader): void {
    this.mark = readMark(reader);
    this.usersSlot = reader.u53();
  }

  readRecord(): void {
    throw new DecodeError("the archive's table has no records");
  }
}

export function writeMark(writer: ByteWriter, mark: ArchiveMark): ByteWriter {
  writer.u53(mark.version).u8(mark.expected ? 1 : 0);
  return writer.u53(mark.neededAbove).u53(mark.slot).u53(mark.revision).u53(mark.sinceMs).text(mark.error);
}

function readMark(reader: ByteReader): ArchiveMark {
  const head = { version: reader.u53(), expected: reader.boolean(), neededAbove: reader.u53() };
  return { ...head, slot: reader.u53(), revision: reader.u53(), sinceMs: reader.u53(), error: reader.text() };
}

/** Decodes a `markArchive` command. Throws `DecodeError`. */
export function markOf(command: Uint8Array): ArchiveMark {
  const reader = new ByteReader(command.subarray(1));
  const mark = readMark(reader);
  reader.end();
  return mark;
}
