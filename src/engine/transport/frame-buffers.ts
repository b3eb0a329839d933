const BUFFER_BYTES = 64 * 1024;
const MAX_FREE = 4;

/**
 * Reuses the memory of frames after a socket has sent their bytes. Under load, allocating each frame would put heavy
 * pressure on the garbage collector.
 */
export class FrameBuffers {
  readonly #free: Buffer[] = [];

  /** Returns `length` uninitialized bytes. Returning them with `give` is optional. */
  take(length: number): Buffer {
    if (length > BUFFER_BYTES) return Buffer.allocUnsafeSlow(length);
    const buffer = this.#free.pop() ?? Buffer.allocUnsafeSlow(BUFFER_BYTES);
    return buffer.subarray(0, length);
  }

  /** Takes back memory that is no longer in use. */
  give(bytes: Buffer): void {
    if (bytes.buffer.byteLength !== BUFFER_BYTES || this.#free.length >= MAX_FREE) return;
    this.#free.push(Buffer.from(bytes.buffer));
  }
}
