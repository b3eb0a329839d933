import { DecodeError, type ByteReader } from "../../base/codec/byte-reader.ts";
import { ByteWriter } from "../../base/codec/byte-writer.ts";
import { PendingBytes } from "../../base/codec/pending-bytes.ts";
import type { MachineIdentity } from "../state-machine.ts";
import { toTimestampMs } from "./commands.ts";
import type { FrozenTable, StateTable } from "./state-table.ts";

/**
 * A snapshot is a stream of records. Each is a u32 length and that many bytes, of which the first is the record's kind.
 * The stream has one header, the records of each table, and one end record. Chunk boundaries can fall anywhere.
 *
 *     header   kind u8, magic u32, version u32, slot u53, log time u53, checksum u32, the ballot
 *              of log time, the last timestamp u53, then the counters of the tables
 *     end      kind u8, the number of records of each table u53
 */
export const HEADER = 1;
export const END = 5;

/** The bytes "SYNS". */
const MAGIC = 0x534e5953;

/**
 * The maximum record size, so that a corrupt length cannot make a reader wait forever or allocate unbounded memory.
 */
const MAX_RECORD_BYTES = 2 * 1024 * 1024;

/** The last applied slot, and the state's metadata at that slot. */
export interface StatePosition {
  readonly slot: number;
  readonly version: number;
  readonly logTimeMs: number;
  /** The ballot of the leader that last set log time; empty if no leader has yet. */
  readonly timeBallot: Uint8Array;
  readonly loggedAtMs: number;
  readonly checksum: number;
}

export function writeHeader(
  writer: ByteWriter,
  { slot, version, logTimeMs, timeBallot, loggedAtMs, checksum }: StatePosition,
  tables: readonly FrozenTable[],
): void {
  const record = new ByteWriter().u8(HEADER).u32(MAGIC).u32(version).u53(slot).u53(logTimeMs).u32(checksum);
  record.bytes(timeBallot).u53(loggedAtMs);
  for (const table of tables) table.writeCounters?.(record);
  writer.bytes(record.view());
}

/** Reads a header record, starting after the kind byte and stopping before the table counters. */
export function readPosition(reader: ByteReader, { versions }: MachineIdentity): StatePosition {
  if (reader.u32() !== MAGIC) throw new DecodeError("not a snapshot of synod's state");
  const version = reader.u32();
  if (version < versions.first || version > versions.newest)
    throw new DecodeError(`the state has version ${version}, which this release does not know`);
  const numbers = { slot: reader.u53(), logTimeMs: reader.u53(), checksum: reader.u32() };
  return { version, ...numbers, timeBallot: reader.bytes().slice(), loggedAtMs: toTimestampMs(reader.u53()) };
}

export function writeEnd(writer: ByteWriter, tables: readonly FrozenTable[]): void {
  writer.u32(1 + 8 * tables.length).u8(END);
  for (const { size } of tables) writer.u53(size);
}

/** Reads the end record, after the kind byte. Throws `DecodeError` if a table's record count does not match. */
export function readEnd(reader: ByteReader, tables: readonly StateTable[]): void {
  const complete = tables.map(({ size }) => reader.u53() === size);
  if (complete.includes(false)) throw new DecodeError("records are missing from the snapshot");
}

/** A callback that receives each record of a snapshot. It must copy any bytes that it keeps. */
type Take = (record: Uint8Array, isHeader: boolean) => void;

/** Splits the bytes of a snapshot, which may come in pieces of any size, into its records. */
export class SnapshotRecords {
  readonly #pending = new PendingBytes();
  readonly #take: Take;
  #begun = false;
  #ended = false;

  constructor(take: Take) {
    this.#take = take;
  }

  /** Throws `DecodeError` unless all bytes were pushed. */
  finish(): void {
    if (!this.#ended || this.#pending.length > 0) throw new DecodeError("the snapshot is incomplete");
  }

  /** Consumes the next chunk without keeping a reference to it. Throws `DecodeError`. */
  push(bytes: Uint8Array): void {
    this.#pending.push(bytes);
    while (this.#pending.length >= 4) {
      const length = this.#pending.peekU32();
      if (length > MAX_RECORD_BYTES) throw new DecodeError(`a record of ${length} bytes is above the limit`);
      if (this.#pending.length < 4 + length) return;
      this.#pending.skip(4);
      const record = this.#pending.take(length);
      if (this.#ended) throw new DecodeError("there are bytes after the snapshot's end");
      if (!this.#begun && record[0] !== HEADER) throw new DecodeError("the snapshot has no header");
      this.#take(record, !this.#begun);
      this.#begun = true;
      this.#ended = record[0] === END;
    }
  }
}
