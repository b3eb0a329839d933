import { ByteReader, DecodeError } from "../../base/codec/byte-reader.ts";
import type { MachineIdentity } from "../state-machine.ts";
import { readPosition, SnapshotRecords, type StatePosition } from "./snapshot-format.ts";

/**
 * Checks an incoming snapshot before it replaces anything: this release must support its format, and its first and last
 * records must be present. The state is not loaded into memory.
 */
export class SnapshotCheck {
  readonly #records = new SnapshotRecords((record, isHeader) => {
    if (isHeader) this.#position = readPosition(new ByteReader(record.subarray(1)), this.#machine);
  });
  readonly #machine: MachineIdentity;
  #position: StatePosition | null = null;

  constructor(machine: MachineIdentity) {
    this.#machine = machine;
  }

  /** Consumes the next chunk without keeping a reference to it. Throws `DecodeError`. */
  push(bytes: Uint8Array): void {
    this.#records.push(bytes);
  }

  /** Throws `DecodeError` unless all bytes were pushed and belong to a state with this checksum. */
  finish(checksum: number): void {
    this.#records.finish();
    if (this.#position?.checksum !== checksum)
      throw new DecodeError("the snapshot's checksum does not match the expected state");
  }
}
