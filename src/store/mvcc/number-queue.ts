import { assert } from "../../base/codec/assert.ts";

const CHUNK_SHIFT = 12;
const CHUNK_LENGTH = 1 << CHUNK_SHIFT;
const CHUNK_MASK = CHUNK_LENGTH - 1;
/** A chunk in which no number is set yet. */
const NOTHING = new Uint32Array(0);

/**
 * A queue of 32-bit numbers. Each has a position, counted from the first number that was ever added. Growth copies
 * nothing, and memory at the front is freed in chunks.
 */
export class NumberQueue {
  readonly #chunks: Uint32Array[] = [];
  /** The position of the first number in `#chunks`, a multiple of the chunk length. */
  #base = 0;
  #start = 0;
  #end = 0;

  /** The position of the oldest number. */
  get start(): number {
    return this.#start;
  }

  /** The position that the next number will get. */
  get end(): number {
    return this.#end;
  }

  get length(): number {
    return this.#end - this.#start;
  }

  get bytes(): number {
    return this.#chunks.length * CHUNK_LENGTH * 4;
  }

  push(value: number): void {
    this.set(this.#end, value);
  }

  /** Whether a number other than 0 was set at this position. */
  has(position: number): boolean {
    return position >= this.#start && position < this.#end && this.at(position) > 0;
  }

  /** The number at a position from `start` up to `end` (exclusive). */
  at(position: number): number {
    const offset = position - this.#base;
    return (this.#chunks[offset >>> CHUNK_SHIFT] as Uint32Array)[offset & CHUNK_MASK] as number;
  }

  /** Sets the number at a position. The queue grows to include it; numbers in between are 0 until they are set. */
  set(position: number, value: number): void {
    assert(position >= this.#start, "a queue changes only where it is");
    const offset = position - this.#base;
    const chunk = offset >>> CHUNK_SHIFT;
    while (chunk >= this.#chunks.length) this.#chunks.push(NOTHING);
    if (this.#chunks[chunk] === NOTHING) this.#chunks[chunk] = new Uint32Array(CHUNK_LENGTH);
    (this.#chunks[chunk] as Uint32Array)[offset & CHUNK_MASK] = value;
    if (position >= this.#end) this.#end = position + 1;
  }

  /** Removes the oldest number and returns it. The queue must not be empty. */
  shift(): number {
    const value = this.at(this.#start);
    this.#start += 1;
    if (this.#start - this.#base === CHUNK_LENGTH) {
      this.#chunks.shift();
      this.#base = this.#start;
    }
    return value;
  }
}
