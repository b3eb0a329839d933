import { DecodeError } from "../../base/codec/byte-reader.ts";
import { PendingBytes } from "../../base/codec/pending-bytes.ts";
import { MAX_RECORD_BYTES } from "./snapshot-format.ts";

/** Splits the bytes of a snapshot, which may come in pieces of any size, into its records. */
export class SnapshotRecords {
  readonly #pending = new PendingBytes();
  readonly #take: (record: Uint8Array) => void;

  /** `take` gets one record at a time, and must not keep a view of it. */
  constructor(take: (record: Uint8Array) => void) {
    this.#take = take;
  }

  /** Whether the last record was complete. */
  get isComplete(): boolean {
    return this.#pending.length === 0;
  }

  /** Consumes the next chunk without keeping a reference to it. Throws `DecodeError`. */
  push(bytes: Uint8Array): void {
    this.#pending.push(bytes);
    while (this.#pending.length >= 4) {
      const length = this.#pending.peekU32();
      if (length > MAX_RECORD_BYTES) throw new DecodeError(`a record of ${length} bytes is above the limit`);
      if (this.#pending.length < 4 + length) return;
      this.#pending.skip(4);
      this.#take(this.#pending.take(length));
    }
  }
}
