import { assert } from "./assert.ts";

const INITIAL_BYTES = 256;
/** The highest ASCII code. Short ASCII strings are copied in a loop, which is several times faster than an encoder. */
const LAST_ASCII = 0x7f;
const encoder = new TextEncoder();

/**
 * Appends little-endian fields to a growing buffer. There are three ways to get the bytes: `finish` copies them, `view`
 * returns a temporary view, and `take` transfers ownership to the caller.
 */
export class ByteWriter {
  readonly #initialBytes: number;
  #bytes: Uint8Array;
  /** The bytes before this position were already returned by `take`. */
  #start = 0;
  #end = 0;

  constructor(initialBytes = INITIAL_BYTES) {
    this.#initialBytes = initialBytes;
    this.#bytes = new Uint8Array(initialBytes);
  }

  get length(): number {
    return this.#end - this.#start;
  }

  u8(value: number): this {
    this.#reserve(1);
    this.#bytes[this.#end] = value;
    this.#end += 1;
    return this;
  }

  u32(value: number): this {
    assert(
      Number.isInteger(value) && value >= 0 && value <= 0xffffffff,
      () => `a u32 is an integer from 0 to 2^32 - 1: ${value}`,
    );
    this.#reserve(4);
    this.#put32(value);
    return this;
  }

  /** A safe integer from 0 to 2^53 - 1, as eight bytes. */
  u53(value: number): this {
    assert(Number.isSafeInteger(value) && value >= 0, () => `a u53 is an integer from 0 to 2^53 - 1: ${value}`);
    this.#reserve(8);
    this.#put32(value % 0x100000000);
    this.#put32(Math.floor(value / 0x100000000));
    return this;
  }

  /** A signed 64-bit integer. */
  i64(value: bigint): this {
    assert(BigInt.asIntN(64, value) === value, () => `an i64 has 64 bits: ${value}`);
    const bits = BigInt.asUintN(64, value);
    this.#reserve(8);
    this.#put32(Number(bits & 0xffffffffn));
    this.#put32(Number(bits >> 32n));
    return this;
  }

  /** Writes byte by byte, because creating a DataView for each writer costs more than it saves. */
  #put32(value: number): void {
    const bytes = this.#bytes;
    const at = this.#end;
    bytes[at] = value;
    bytes[at + 1] = value >>> 8;
    bytes[at + 2] = value >>> 16;
    bytes[at + 3] = value >>> 24;
    this.#end = at + 4;
  }

  /** Bytes without a length prefix. */
  raw(bytes: Uint8Array): this {
    this.#reserve(bytes.length);
    this.#bytes.set(bytes, this.#end);
    this.#end += bytes.length;
    return this;
  }

  /** Bytes with a u32 length prefix. */
  bytes(bytes: Uint8Array): this {
    return this.u32(bytes.length).raw(bytes);
  }

  /** A string as UTF-8, prefixed with its byte length as a u32. */
  text(text: string): this {
    const { length } = text;
    this.#reserve(4 + length);
    const start = this.#end;
    this.#put32(length);
    for (let index = 0; index < length; index++) {
      const code = text.charCodeAt(index);
      if (code > LAST_ASCII) {
        this.#end = start;
        return this.bytes(encoder.encode(text));
      }
      this.#bytes[this.#end + index] = code;
    }
    this.#end += length;
    return this;
  }

  /** A copy of the bytes written so far. */
  finish(): Uint8Array {
    return this.#bytes.slice(this.#start, this.#end);
  }

  /** A view of the bytes written so far, valid until the next write. */
  view(): Uint8Array {
    return this.#bytes.subarray(this.#start, this.#end);
  }

  /**
   * The bytes written so far, without a copy. They belong to the caller: the writer never touches them again and
   * continues after them. Arrays taken one after the other share a buffer, which stays in memory as long as any of them
   * does.
   */
  take(): Uint8Array {
    const taken = this.view();
    this.#start = this.#end;
    return taken;
  }

  /** Drops the bytes that were written but not taken. */
  reset(): this {
    this.#end = this.#start;
    return this;
  }

  #reserve(more: number): void {
    if (this.#end + more <= this.#bytes.length) return;
    const { length } = this;
    const grown = new Uint8Array(Math.max(length + more, 2 * length, this.#initialBytes));
    grown.set(this.#bytes.subarray(this.#start, this.#end));
    this.#bytes = grown;
    this.#start = 0;
    this.#end = length;
  }
}
