import { DecodeError } from "../../base/codec/byte-reader.ts";
import { PendingBytes } from "../../base/codec/pending-bytes.ts";
import { END, HEADER, MAX_RECORD_BYTES } from "./snapshot-format.ts";

/** Gets one record at a time, and must not keep a view of it. */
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
