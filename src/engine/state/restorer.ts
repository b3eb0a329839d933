import { ByteReader, DecodeError } from "../../base/codec/byte-reader.ts";
import { DEFAULT_STATE_LIMITS, type StateLimits } from "../../store/limits.ts";
import { END, HEADER, readEnd, readPosition, type StatePosition } from "./snapshot-format.ts";
import { SnapshotRecords } from "./snapshot-records.ts";
import { StoreState } from "../../store/store-state.ts";
import type { StateTable } from "./state-table.ts";
import { createTables, listTables, type StateTables } from "../../store/all-tables.ts";
import { checkKeyspace, CounterReader } from "../../store/foreign-state.ts";

/**
 * Restores a state machine from a snapshot's bytes, which may come in pieces of any size. Each `push` takes time
 * proportional to the size of its input. Throws `DecodeError` for a malformed or incomplete snapshot, and cannot be
 * used after that. It does not detect flipped bits: storage and transport have checksums for that.
 */
export class StateRestorer {
  readonly #limits: StateLimits;
  readonly #isForeign: boolean;
  readonly #records = new SnapshotRecords((record) => this.#read(record));
  #tables: StateTables | null = null;
  #list: readonly StateTable[] = [];
  #position: StatePosition | null = null;
  #ended = false;

  /** A foreign snapshot comes from outside the cluster. It gets more checks, which take too long for a running member. */
  constructor(limits: StateLimits = DEFAULT_STATE_LIMITS, { isForeign = false } = {}) {
    this.#isForeign = isForeign;
    this.#limits = limits;
  }

  /** Consumes the next chunk without keeping a reference to it. */
  push(bytes: Uint8Array): void {
    this.#records.push(bytes);
  }

  /** Returns the restored state machine. Call this after pushing all bytes. */
  finish(): StoreState {
    if (this.#position === null || this.#tables === null || !this.#ended || !this.#records.isComplete)
      throw new DecodeError("the snapshot is incomplete");
    for (const table of this.#list) table.finishRestore?.();
    if (this.#isForeign) checkKeyspace(this.#tables, this.#position.logTimeMs);
    return new StoreState(this.#limits, this.#position, this.#tables);
  }

  #read(record: Uint8Array): void {
    if (this.#ended) throw new DecodeError("there are bytes after the snapshot's end");
    const reader = this.#isForeign && this.#position === null ? new CounterReader(record) : new ByteReader(record);
    const kind = reader.u8();
    if (this.#position === null) {
      if (kind !== HEADER) throw new DecodeError("the snapshot has no header");
      this.#begin(reader);
    } else if (kind === END) {
      readEnd(reader, this.#list);
      this.#ended = true;
    } else {
      const table = this.#list.find(({ recordKind }) => recordKind === kind);
      if (table === undefined) throw new DecodeError(`unknown record kind ${kind}`);
      table.readRecord(reader);
    }
    reader.end();
  }

  /** Reads the header and creates the tables. */
  #begin(reader: ByteReader): void {
    const position = readPosition(reader);
    this.#position = position;
    this.#tables = createTables(this.#limits, position.revision);
    this.#list = listTables(this.#tables);
    for (const table of this.#list) table.readCounters?.(reader);
  }
}
