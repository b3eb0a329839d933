import { ByteReader, DecodeError, readWhole } from "../base/codec/byte-reader.ts";
import type { ByteWriter } from "../base/codec/byte-writer.ts";
import type { FrozenTable, StateTable } from "../engine/state/state-table.ts";

export const MAX_ARCHIVES = 8;

/** The last report about one archive. It is replicated, so it outlives the archiver and any member. */
export interface ArchiveMark {
  /** A command with the empty name forgets all archives. */
  readonly name: string;
  /** Higher than every version that the author of this mark has seen. */
  readonly version: number;
  /** The archiver still needs the log above this slot. */
  readonly neededAbove: number;
  readonly timelineNumber: number;
  /** The archive can restore this slot and revision. Both are 0 if it can restore nothing. */
  readonly slot: number;
  readonly revision: number;
  /** No unarchived write is older than this time, in milliseconds since 1970 by a member's clock. 0 if unknown. */
  readonly sinceMs: number;
  /** Empty while the archiver works. */
  readonly error: string;
  /** Empty, or the command that makes a restore give this cluster's state and not another timeline's. */
  readonly choose: string;
  /** Empty, or a fault that leaves the newest state restorable. */
  readonly warning: string;
}

export const NO_MARK: ArchiveMark = {
  name: "",
  version: 0,
  neededAbove: 0,
  timelineNumber: 0,
  slot: 0,
  revision: 0,
  sinceMs: 0,
  error: "",
  choose: "",
  warning: "",
};

export class ArchiveTable implements StateTable {
  readonly recordKind = 21;
  readonly size = 0;
  marks: readonly ArchiveMark[] = [];
  /** The last slot that changed etcd's users. Such a write has no revision. */
  usersSlot = 0;
  /** Marks up to this version are forgotten. */
  #forgotten = 0;

  get version(): number {
    return Math.max(this.#forgotten, ...this.marks.map(({ version }) => version));
  }

  /** A command that comes late or twice does nothing. */
  swap(mark: ArchiveMark): void {
    const old = this.marks.find(({ name }) => name === mark.name);
    if (mark.version <= (old?.version ?? this.#forgotten)) return;
    if (mark.name === "") {
      this.#forgotten = mark.version;
      this.marks = this.marks.filter(({ version }) => version > mark.version);
    } else if (old !== undefined) {
      const sinceMs = Math.max(mark.sinceMs, mark.slot >= old.slot ? old.sinceMs : 0);
      this.marks = this.marks.with(this.marks.indexOf(old), { ...mark, sinceMs });
    } else if (this.marks.length < MAX_ARCHIVES) this.marks = [...this.marks, mark];
  }

  /** Whether the archive has every write of the store, which is at `revision`. An empty store has revision 1. */
  isComplete(mark: ArchiveMark, revision: number): boolean {
    return revision <= Math.max(1, mark.revision) && this.usersSlot <= mark.slot;
  }

  /**
   * Call this after each command. The time of a complete archive follows the timestamps, so it stops at the timestamp
   * of the first write that the archive lacks. A time in the future would hide that write's age.
   */
  noteTime(revision: number, loggedAtMs: number): void {
    for (const mark of this.marks)
      if (mark.sinceMs > loggedAtMs || (mark.sinceMs < loggedAtMs && this.isComplete(mark, revision)))
        this.marks = this.marks.with(this.marks.indexOf(mark), { ...mark, sinceMs: loggedAtMs });
  }

  freeze(): FrozenTable {
    const [{ marks, usersSlot }, forgotten] = [this, this.#forgotten];
    const writeCounters = (writer: ByteWriter): void =>
      void marks.reduce(writeMark, writer.u32(marks.length)).u53(forgotten).u53(usersSlot);
    return { size: 0, writeCounters, *writeRecords() {} };
  }

  readCounters(reader: ByteReader): void {
    this.marks = reader.list(1, () => readMark(reader));
    if (this.marks.length > MAX_ARCHIVES) throw new DecodeError("too many archives");
    this.#forgotten = reader.u53();
    this.usersSlot = reader.u53();
  }

  readRecord(): void {
    throw new DecodeError("the archive's table has no records");
  }
}

export function writeMark(writer: ByteWriter, mark: ArchiveMark): ByteWriter {
  writer.text(mark.name).u53(mark.version).u53(mark.neededAbove);
  writer.u53(mark.timelineNumber).u53(mark.slot).u53(mark.revision).u53(mark.sinceMs);
  return writer.text(mark.error).text(mark.choose).text(mark.warning);
}

function readMark(reader: ByteReader): ArchiveMark {
  const head = { name: reader.text(), version: reader.u53(), neededAbove: reader.u53() };
  const end = { timelineNumber: reader.u53(), slot: reader.u53(), revision: reader.u53(), sinceMs: reader.u53() };
  return { ...head, ...end, error: reader.text(), choose: reader.text(), warning: reader.text() };
}

/** Decodes a `markArchive` command. Throws `DecodeError`. */
export function markOf(command: Uint8Array): ArchiveMark {
  return readWhole(command.subarray(1), readMark);
}
