import type { Socket } from "node:net";
import type { Account } from "../../ledger/ledger.ts";
import { Flag, FRAME_HEADER_BYTES, FrameType, NO_BYTES } from "./frames.ts";

const MIN_BUFFER_BYTES = 1024;
/** A buffer takes no more DATA frames once it reaches this size. A small response waits behind at most two buffers. */
const FULL_BYTES = 480 * 1024;
const FULL_BYTES_IF_TIGHT = 12 * 1024;
/** The HPACK instruction that sets the size of the dynamic table to 0. */
const EMPTY_TABLE = Uint8Array.of(0x20);

/** Collects a connection's frames in one buffer, while the socket writes the previous one. */
export class Output {
  /** The number of bytes that the socket has not been given yet. */
  length = 0;
  /** The client has set the size of its header table. The next header block must confirm a size. */
  tableResized = false;
  readonly #socket: Socket;
  readonly #account: Account;
  readonly #written: () => void;
  #buffer = NO_BYTES;
  #previous = NO_BYTES;
  #writing = false;

  /** `written` is called after each write, when the next one can start. */
  constructor(socket: Socket, account: Account, written: () => void) {
    this.#socket = socket;
    this.#account = account;
    this.#written = () => {
      this.#writing = false;
      if (account.ledger.tight) this.shrink();
      written();
    };
  }

  get writing(): boolean {
    return this.#writing;
  }

  get full(): boolean {
    return this.length >= FULL_BYTES_IF_TIGHT && (this.length >= FULL_BYTES || this.#account.ledger.tight);
  }

  /** Starts a frame. The caller must then add exactly `length` bytes. */
  frame(type: number, flags: number, streamId: number, length: number): void {
    const needed = this.length + FRAME_HEADER_BYTES + length;
    if (needed > this.#buffer.length) this.#grow(needed);
    this.uint32((length << 8) | type);
    this.#buffer[this.length++] = flags;
    this.uint32(streamId);
  }

  uint32(value: number): void {
    const buffer = this.#buffer;
    const at = this.length;
    buffer[at] = value >>> 24;
    buffer[at + 1] = value >>> 16;
    buffer[at + 2] = value >>> 8;
    buffer[at + 3] = value;
    this.length = at + 4;
  }

  bytes(bytes: Uint8Array): void {
    this.#buffer.set(bytes, this.length);
    this.length += bytes.length;
  }

  /** Adds a HEADERS frame. The block must be smaller than a frame. */
  headers(streamId: number, block: Uint8Array, flags: number): void {
    this.frame(FrameType.headers, flags | Flag.endHeaders, streamId, block.length + (this.tableResized ? 1 : 0));
    if (this.tableResized) this.bytes(EMPTY_TABLE);
    this.tableResized = false;
    this.bytes(block);
  }

  /** Writes the frames, unless the previous write is still in progress. */
  flush(): void {
    if (this.#writing || this.length === 0) return;
    const buffer = this.#buffer;
    const frames = buffer.subarray(0, this.length);
    this.#buffer = this.#previous;
    this.#previous = buffer;
    this.length = 0;
    this.#writing = true;
    this.#socket.write(frames, this.#written);
  }

  /** Writes the frames and ends our side of the socket. */
  end(): void {
    this.#socket.end(this.#buffer.subarray(0, this.length));
  }

  /** Frees large buffers that are not in use. */
  shrink(): void {
    if (!this.#writing) this.#previous = this.#freeIfLarge(this.#previous);
    if (this.length === 0) this.#buffer = this.#freeIfLarge(this.#buffer);
  }

  #freeIfLarge(buffer: Buffer): Buffer {
    if (buffer.length <= MIN_BUFFER_BYTES) return buffer;
    this.#account.charge(-buffer.length);
    return NO_BYTES;
  }

  #grow(needed: number): void {
    const larger = Buffer.allocUnsafeSlow(Math.max(MIN_BUFFER_BYTES, 2 ** Math.ceil(Math.log2(needed))));
    this.#buffer.copy(larger, 0, 0, this.length);
    this.#account.charge(larger.length - this.#buffer.length);
    this.#buffer = larger;
  }
}
