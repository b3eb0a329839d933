import { type ByteReader, DecodeError } from "../../base/codec/byte-reader.ts";
import type { ByteWriter } from "../../base/codec/byte-writer.ts";

/** The first byte of the store's records in a snapshot. */
export const VERSION_RECORD = 6;

/**
 * A snapshot record that holds many versions: a u32 length, the kind as a u8, and the words of the versions. Versions
 * are sorted by key, then from oldest to newest.
 *
 * The words use the in-memory layout (`version-layout.ts`), because copying them is much faster than encoding each
 * field. They are little-endian, as on every machine that runs synod. Version ids and key numbers mean nothing in
 * another store, so a version begins with its position: its index among the changes since the compaction, counted from
 * 1, or 0 if it is older.
 */
export class VersionBlock {
  words: Uint32Array;
  /** The unread words run from `start` to `end`. */
  start = 0;
  end = 0;

  /** `words` is the initial capacity. The block grows as needed. */
  constructor(words: number) {
    this.words = new Uint32Array(words);
  }

  get length(): number {
    return this.end - this.start;
  }

  /** Appends `length` words with undefined contents, and returns where they begin. */
  extend(length: number): number {
    const start = this.end;
    this.end += length;
    if (this.end > this.words.length) {
      const grown = new Uint32Array(Math.max(this.end, this.words.length * 2));
      grown.set(this.words.subarray(0, start));
      this.words = grown;
    }
    return start;
  }

  /** Appends the block to a snapshot as a record, and empties it. */
  flush(writer: ByteWriter): void {
    const bytes = new Uint8Array(this.words.buffer, 0, this.end * 4);
    writer
      .u32(1 + bytes.length)
      .u8(VERSION_RECORD)
      .raw(bytes);
    this.end = 0;
  }

  /** Replaces the contents with the rest of a record, starting after its kind. */
  fill(reader: ByteReader): void {
    const bytes = reader.raw(reader.remaining);
    if (bytes.length % 4 !== 0) throw new DecodeError("a version in the store is truncated");
    this.start = 0;
    this.end = 0;
    this.extend(bytes.length / 4);
    new Uint8Array(this.words.buffer).set(bytes);
  }
}
