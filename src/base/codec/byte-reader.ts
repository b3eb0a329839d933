import { fromUtf8 } from "./utf8.ts";

/** Bytes from a client, a peer or the disk are malformed. Code that reads such bytes must catch this error. */
export class DecodeError extends Error {
  override name = "DecodeError";
}

const NO_BYTES = new Uint8Array(0);

/**
 * Reads the output of `ByteWriter`. Every read checks the bounds and throws `DecodeError`. Byte arrays are views, not
 * copies.
 */
export class ByteReader {
  readonly #bytes: Uint8Array;
  #position = 0;

  /**
   * A `Buffer` is read as a plain `Uint8Array`. Its views are cheaper, and their `slice` makes a copy. `Buffer.slice`
   * does not copy, so keeping its result would keep the whole message in memory.
   */
  constructor(bytes: Uint8Array) {
    const isPlain = bytes.constructor === Uint8Array;
    this.#bytes = isPlain ? bytes : new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  get position(): number {
    return this.#position;
  }

  get remaining(): number {
    return this.#bytes.length - this.#position;
  }

  u8(): number {
    return this.#bytes[this.#advance(1)] as number;
  }

  u32(): number {
    return this.#get32(this.#advance(4));
  }

  u53(): number {
    const at = this.#advance(8);
    const high = this.#get32(at + 4);
    if (high > 0x1fffff) throw new DecodeError("integer above 2^53 - 1");
    return high * 0x100000000 + this.#get32(at);
  }

  /** A signed 64-bit integer. */
  i64(): bigint {
    const at = this.#advance(8);
    return BigInt.asIntN(64, (BigInt(this.#get32(at + 4)) << 32n) | BigInt(this.#get32(at)));
  }

  /** Reads byte by byte, because creating a DataView for each reader costs more than it saves. */
  #get32(at: number): number {
    const bytes = this.#bytes;
    return (
      ((bytes[at] as number) |
        ((bytes[at + 1] as number) << 8) |
        ((bytes[at + 2] as number) << 16) |
        ((bytes[at + 3] as number) << 24)) >>>
      0
    );
  }

  boolean(): boolean {
    const value = this.u8();
    if (value > 1) throw new DecodeError(`not a boolean: ${value}`);
    return value === 1;
  }

  /** The next byte, without moving past it. */
  peek(): number {
    if (this.remaining === 0) throw new DecodeError("needs 1 byte, 0 left");
    return this.#bytes[this.#position] as number;
  }

  /** Whether the next bytes equal `expected`. If so, moves past them. */
  readsAs(expected: Uint8Array): boolean {
    const at = this.#position;
    if (expected.length > this.remaining) return false;
    for (let index = 0; index < expected.length; index++) if (this.#bytes[at + index] !== expected[index]) return false;
    this.#position = at + expected.length;
    return true;
  }

  /** A view of the next `length` bytes. */
  raw(length: number): Uint8Array {
    // Share one empty array, because creating a view costs far more than reading a few bytes.
    if (length === 0) return NO_BYTES;
    const at = this.#advance(length);
    return this.#bytes.subarray(at, at + length);
  }

  /** A view of a byte array with a u32 length prefix. */
  bytes(): Uint8Array {
    return this.raw(this.u32());
  }

  /** Skips a length-prefixed byte array. */
  skipBytes(): void {
    this.#advance(this.u32());
  }

  text(): string {
    const text = fromUtf8(this.bytes());
    if (text === null) throw new DecodeError("not valid UTF-8");
    return text;
  }

  /**
   * Reads the number of items that follow, each at least `minimumBytes` long. The count is checked against the
   * remaining bytes, so a corrupt one cannot make the caller allocate too much.
   */
  count(minimumBytes: number): number {
    const count = this.u32();
    if (count * minimumBytes > this.remaining)
      throw new DecodeError(`the count ${count} is too large for the bytes that are left`);
    return count;
  }

  /** Reads a count, as `count` does, and then that many items. */
  list<T>(minimumBytes: number, readOne: () => T): T[] {
    const items: T[] = [];
    for (let left = this.count(minimumBytes); left > 0; left--) items.push(readOne());
    return items;
  }

  /** Throws unless everything was read. */
  end(): void {
    if (this.remaining !== 0) throw new DecodeError(`${this.remaining} bytes left over`);
  }

  #advance(length: number): number {
    const at = this.#position;
    if (length > this.#bytes.length - at)
      throw new DecodeError(`needs ${length} bytes, ${this.#bytes.length - at} left`);
    this.#position = at + length;
    return at;
  }
}

/** Reads one value, which must take all of `bytes`. Throws `DecodeError`. */
export function readWhole<T>(bytes: Uint8Array, read: (reader: ByteReader) => T): T {
  const reader = new ByteReader(bytes);
  const value = read(reader);
  reader.end();
  return value;
}
