import { ByteReader, DecodeError, readWhole } from "../base/codec/byte-reader.ts";
import type { ByteWriter } from "../base/codec/byte-writer.ts";
import type { FrozenTable, StateTable } from "../engine/state/state-table.ts";

export const MAX_ARCHIVES = 8;

/** The last report about one archive. It is replicated, so it outlives the archiver and any member. */
export interface ArchiveWatermark {
  /** The archive's name. A command with the empty name forgets all archives. */
  readonly name: string;
  /**
   * Orders the archiver's reports, so that a late or repeated one is ignored. The sender picks a version above all that
   * it has seen.
   */
  readonly version: number;
  /** The archiver still needs the log above this slot. */
  readonly neededAbove: number;
  readonly timelineNumber: number;
  /** The archive can restore this slot and revision. Both are 0 if it can restore nothing. */
  readonly slot: number;
  readonly revision: number;
  /** No unarchived write is older than this time, in milliseconds since 1970 by a member's clock. 0 if unknown. */
  readonly sinceMs: number;
  /** The archiver's last error. Empty while the archiver works. */
  readonly error: string;
  /** The command that makes restores use this cluster's timeline. Empty unless the archive has a competing timeline. */
  readonly choose: string;
  /** A problem in the archive that leaves the newest state restorable. Empty if there is none. */
  readonly warning: string;
}

export const NO_WATERMARK: ArchiveWatermark = {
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
  watermarks: readonly ArchiveWatermark[] = [];
  /** The last slot that changed etcd's users. Such a write has no revision. */
  usersSlot = 0;
  /** The version of the last command that forgot all archives. Late reports up to this version are ignored. */
  #forgotten = 0;

  get version(): number {
    return Math.max(this.#forgotten, ...this.watermarks.map(({ version }) => version));
  }

  /** Stores a watermark if its version is newer than the stored one. So a late or repeated command does nothing. */
  swap(watermark: ArchiveWatermark): void {
    const old = this.watermarks.find(({ name }) => name === watermark.name);
    if (watermark.version <= (old?.version ?? this.#forgotten)) return;
    if (watermark.name === "") {
      this.#forgotten = watermark.version;
      this.watermarks = this.watermarks.filter(({ version }) => version > watermark.version);
    } else if (old !== undefined) {
      const sinceMs = Math.max(watermark.sinceMs, watermark.slot >= old.slot ? old.sinceMs : 0);
      this.watermarks = this.watermarks.with(this.watermarks.indexOf(old), { ...watermark, sinceMs });
    } else if (this.watermarks.length < MAX_ARCHIVES) this.watermarks = [...this.watermarks, watermark];
  }

  /** Whether the archive has every write of the store, which is at `revision`. An empty store has revision 1. */
  isComplete(watermark: ArchiveWatermark, revision: number): boolean {
    return revision <= Math.max(1, watermark.revision) && this.usersSlot <= watermark.slot;
  }

  /**
   * Updates `sinceMs` of each archive. Call it after each command. While an archive is complete, `sinceMs` follows the
   * log's timestamps, so it stops at the first write that the archive lacks. A `sinceMs` in the future is moved back,
   * because it would hide that write's age.
   */
  noteTime(revision: number, loggedAtMs: number): void {
    for (const watermark of this.watermarks)
      if (watermark.sinceMs > loggedAtMs || (watermark.sinceMs < loggedAtMs && this.isComplete(watermark, revision)))
        this.watermarks = this.watermarks.with(this.watermarks.indexOf(watermark), {
          ...watermark,
          sinceMs: loggedAtMs,
        });
  }

  freeze(): FrozenTable {
    const [{ watermarks, usersSlot }, forgotten] = [this, this.#forgotten];
    const writeCounters = (writer: ByteWriter): void =>
      void watermarks.reduce(writeWatermark, writer.u32(watermarks.length)).u53(forgotten).u53(usersSlot);
    return { size: 0, writeCounters, *writeRecords() {} };
  }

  readCounters(reader: ByteReader): void {
    this.watermarks = reader.list(1, () => readWatermark(reader));
    if (this.watermarks.length > MAX_ARCHIVES) throw new DecodeError("too many archives");
    this.#forgotten = reader.u53();
    this.usersSlot = reader.u53();
  }

  readRecord(): void {
    throw new DecodeError("the archive's table has no records");
  }
}

export function writeWatermark(writer: ByteWriter, watermark: ArchiveWatermark): ByteWriter {
  writer.text(watermark.name).u53(watermark.version).u53(watermark.neededAbove);
  writer.u53(watermark.timelineNumber).u53(watermark.slot).u53(watermark.revision).u53(watermark.sinceMs);
  return writer.text(watermark.error).text(watermark.choose).text(watermark.warning);
}

function readWatermark(reader: ByteReader): ArchiveWatermark {
  const head = { name: reader.text(), version: reader.u53(), neededAbove: reader.u53() };
  const end = { timelineNumber: reader.u53(), slot: reader.u53(), revision: reader.u53(), sinceMs: reader.u53() };
  return { ...head, ...end, error: reader.text(), choose: reader.text(), warning: reader.text() };
}

/** Decodes a `setArchiveWatermark` command. Throws `DecodeError`. */
export function watermarkOf(command: Uint8Array): ArchiveWatermark {
  return readWhole(command.subarray(1), readWatermark);
}
