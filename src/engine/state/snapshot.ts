import { bound } from "../../base/codec/bound.ts";
import { ByteWriter } from "../../base/codec/byte-writer.ts";
import { type StatePosition, writeEnd, writeHeader } from "./snapshot-format.ts";
import type { FrozenTable } from "./state-table.ts";

const CHUNK_BYTES = bound("stateChunkBytes", 64 * 1024);

/** The state at one moment. Later commands do not change it. It may be read at any pace, and more than once. */
export class StateSnapshot {
  readonly #position: StatePosition;
  readonly #tables: readonly FrozenTable[];

  constructor(position: StatePosition, tables: readonly FrozenTable[]) {
    this.#position = position;
    this.#tables = tables;
  }

  /**
   * Lets the state free the memory that it retained for this snapshot. Call it once the snapshot will not be read
   * again.
   */
  release(): void {
    for (const table of this.#tables) table.release?.();
  }

  /** The slot of the last command in the snapshot. */
  get slot(): number {
    return this.#position.slot;
  }

  get checksum(): number {
    return this.#position.checksum;
  }

  /**
   * The snapshot's bytes in chunks of 64 KiB, plus the rest of the record that crosses that bound. Each step serializes
   * one chunk only, so the caller can do other work between two steps. With `lend`, a chunk is valid only until the
   * next step. This avoids copies, which would create as much garbage as the size of the whole state.
   */
  *chunks(lend = false): Generator<Uint8Array, void, undefined> {
    const writer = new ByteWriter();
    writeHeader(writer, this.#position, this.#tables);
    for (const table of this.#tables) {
      const records = table.writeRecords(writer);
      while (records.next().done !== true) {
        if (writer.length < CHUNK_BYTES.value) continue;
        yield lend ? writer.view() : writer.finish();
        writer.reset();
      }
    }
    writeEnd(writer, this.#tables);
    yield writer.take();
  }
}
