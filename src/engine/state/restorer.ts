import { ByteReader, DecodeError } from "../../base/codec/byte-reader.ts";
import type { StateMachine } from "../state-machine.ts";
import type { ReplicatedState } from "./replicated-state.ts";
import { END, readEnd, readPosition, SnapshotRecords } from "./snapshot-format.ts";
import type { StateTable } from "./state-table.ts";

/**
 * Restores a state from a snapshot's bytes, which may come in pieces of any size. Each `push` takes time proportional
 * to the size of its input. Throws `DecodeError` for a malformed or incomplete snapshot, and cannot be used after that.
 * It does not detect flipped bits: storage and transport have checksums for that.
 */
export class StateRestorer<S extends ReplicatedState> {
  readonly #state: S;
  readonly #list: readonly StateTable[];
  readonly #HeaderReader: typeof ByteReader;
  readonly #records = new SnapshotRecords((record, isHeader) => this.#read(record, isHeader));

  /** `HeaderReader` decodes the snapshot's header. Pass a stricter one for a snapshot from outside the cluster. */
  constructor(machine: StateMachine<S>, HeaderReader = ByteReader) {
    this.#state = machine.create();
    this.#list = this.#state.tables;
    this.#HeaderReader = HeaderReader;
  }

  /** Consumes the next chunk without keeping a reference to it. */
  push(bytes: Uint8Array): void {
    this.#records.push(bytes);
  }

  /** Returns the restored state. Call this after pushing all bytes. */
  finish(): S {
    this.#records.finish();
    for (const table of this.#list) table.finishRestore?.();
    return this.#state;
  }

  #read(record: Uint8Array, isHeader: boolean): void {
    const reader = isHeader ? new this.#HeaderReader(record) : new ByteReader(record);
    const kind = reader.u8();
    if (isHeader) {
      this.#state.resumeAt(readPosition(reader, this.#state.machine));
      for (const table of this.#list) table.readCounters?.(reader);
    } else if (kind === END) {
      readEnd(reader, this.#list);
    } else {
      const table = this.#list.find(({ recordKind }) => recordKind === kind);
      if (table === undefined) throw new DecodeError(`unknown record kind ${kind}`);
      table.readRecord(reader);
    }
    reader.end();
  }
}
