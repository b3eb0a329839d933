import { type ByteReader, DecodeError } from "../../base/codec/byte-reader.ts";
import type { ByteWriter } from "../../base/codec/byte-writer.ts";
import { utf8 } from "../../base/codec/utf8.ts";
import { decodeAuthor } from "../owners/author.ts";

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
 *
 * Authors are numbered from 1 as they first appear in the snapshot, so one block must write or read all of its records.
 * An author's first version is followed by the name: its length in bytes, and those bytes, padded to a word boundary.
 */
export class VersionBlock {
  words: Uint32Array;
  /** The unread words run from `start` to `end`. */
  start = 0;
  end = 0;
  readonly #written = new Map<string | undefined, number>([[undefined, 0]]);
  readonly #read: (string | undefined)[] = [undefined];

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

  /** Sets the author of the version that was just appended, whose last word is for that. */
  writeAuthor(name: string | undefined): void {
    const known = this.#written.get(name);
    this.words[this.end - 1] = known ?? this.#written.size;
    if (known !== undefined) return;
    this.#written.set(name, this.#written.size);
    const bytes = utf8(name as string);
    const start = this.extend(1 + Math.ceil(bytes.length / 4));
    this.words[this.end - 1] = 0;
    this.words[start] = bytes.length;
    new Uint8Array(this.words.buffer).set(bytes, (start + 1) * 4);
  }

  /** The author of the version that was just taken out. Throws `DecodeError`. */
  readAuthor(): string | undefined {
    const number = this.words[this.start - 1] as number;
    if (number < this.#read.length) return this.#read[number];
    if (number > this.#read.length) throw new DecodeError("a version in the store has an unknown author");
    const [from, length] = [(this.start + 1) * 4, this.words[this.start] ?? 0];
    this.#read.push(decodeAuthor(new Uint8Array(this.words.buffer, 0, this.end * 4), from, from + length));
    this.start += 1 + Math.ceil(length / 4);
    return this.#read[number];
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
