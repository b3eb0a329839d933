const INITIAL_BYTES = 4096;

/** Collects bytes that arrive in pieces until a whole record can be read. */
export class PendingBytes {
  #buffer = new Uint8Array(INITIAL_BYTES);
  #start = 0;
  #end = 0;

  get length(): number {
    return this.#end - this.#start;
  }

  push(bytes: Uint8Array): void {
    if (bytes.length > this.#buffer.length - this.#end) this.#makeRoom(bytes.length);
    this.#buffer.set(bytes, this.#end);
    this.#end += bytes.length;
  }

  /** The next u32, without moving past it. At least four bytes must be buffered. */
  peekU32(): number {
    return new DataView(this.#buffer.buffer, this.#start, 4).getUint32(0, true);
  }

  skip(length: number): void {
    this.#start += length;
  }

  /** A view of the next `length` bytes, valid until the next `push`. That many bytes must be buffered. */
  take(length: number): Uint8Array {
    const taken = this.#buffer.subarray(this.#start, this.#start + length);
    this.#start += length;
    return taken;
  }

  #makeRoom(more: number): void {
    const kept = this.#buffer.subarray(this.#start, this.#end);
    const needed = kept.length + more;
    const target =
      needed > this.#buffer.length ? new Uint8Array(Math.max(needed, this.#buffer.length * 2)) : this.#buffer;
    target.set(kept);
    this.#buffer = target;
    this.#end = kept.length;
    this.#start = 0;
  }
}
