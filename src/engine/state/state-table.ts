import type { ByteReader } from "../../base/codec/byte-reader.ts";
import type { ByteWriter } from "../../base/codec/byte-writer.ts";

/**
 * One part of the replicated state, such as the sessions. Whatever happens to a table must follow from the log alone,
 * so that it is the same on every member.
 */
export interface StateTable {
  /** First byte of each of its records in a snapshot. It is unique, and the engine uses 1, 4, 5 and 240. */
  readonly recordKind: number;
  /** The number of its entries. A restored table must have as many as the frozen one. */
  readonly size: number;
  /** Takes a copy of the table in O(1). Later changes do not affect the copy. */
  freeze(): FrozenTable;
  /** Reads the output of the frozen table's `writeCounters`. Called before the first record is read. */
  readCounters?(reader: ByteReader): void;
  /**
   * Reads one record, starting after the kind byte, and adds the entry. Records come in the order in which they were
   * written.
   */
  readRecord(reader: ByteReader): void;
  /** Called after the last record. */
  finishRestore?(): void;
}

/** A table as it was at one moment. It may be serialized more than once. */
export interface FrozenTable {
  readonly size: number;
  /** Appends the counters that the table keeps in addition to its entries, such as the next id. */
  writeCounters?(writer: ByteWriter): void;
  /** Appends one record at each step: a u32 length, then that many bytes, of which the first is `recordKind`. */
  writeRecords(writer: ByteWriter): Generator<void, void, undefined>;
  /** Called when this copy will not be serialized again, so that the table need not keep its old entries any longer. */
  release?(): void;
}
