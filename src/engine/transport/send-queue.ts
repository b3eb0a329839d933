import { assert } from "../../base/codec/assert.ts";
import { FIRST, ITEM_HEADER_BYTES, REST, TOTAL_BYTES, WHOLE, itemHeader } from "./frame-format.ts";

const COMPACT_AT = 1_024;

/** A message is split only if at least 1 / `MIN_FRAGMENT_SHARE` of the frame is free for the fragment. */
const MIN_FRAGMENT_SHARE = 4;

/** Urgent messages (heartbeats, votes) overtake bulk ones. Within a priority the order is kept. */
export type Priority = "urgent" | "bulk";

export interface Frame {
  /** The encoded frame. Pass the frame to `SendQueue.release` after sending, so that this buffer is reused. */
  readonly bytes: Buffer;
  /** The number of messages that end in this frame, and their bytes. */
  readonly messages: number;
  readonly messageBytes: number;
}

/** A message, or a fragment of one, in a frame. */
interface Item {
  readonly kind: number;
  readonly bytes: Uint8Array;
  readonly totalBytes: number;
  /** Whether the message ends with this item. */
  readonly ends: boolean;
}

/** Queues the messages for one peer, and packs them into frames of limited size. */
export class SendQueue {
  readonly #frameBytes: number;
  readonly #urgent = new Fifo<Uint8Array>();
  readonly #bulk = new Fifo<Uint8Array>();
  /** How many bytes of the first bulk message were already sent in fragments. */
  #bulkSent = 0;
  #bytes = 0;
  readonly #buffers = new FrameBuffers();

  /** `frameBytes` is the maximum size of a frame. A fragment's headers and a few of its bytes must fit. */
  constructor(frameBytes: number) {
    assert(frameBytes >= 64, `a frame has at least 64 bytes, not ${frameBytes}`);
    this.#frameBytes = frameBytes;
  }

  /** The size of the queued messages, including one header each. */
  get bytes(): number {
    return this.#bytes;
  }

  get messages(): number {
    return this.#urgent.length + this.#bulk.length;
  }

  get hasUrgent(): boolean {
    return this.#urgent.length > 0;
  }

  get hasBulk(): boolean {
    return this.#bulk.length > 0;
  }

  /** Queues `message` without copying it. A message that does not fit in a frame always gets bulk priority. */
  push(message: Uint8Array, priority: Priority): void {
    const fits = message.length + ITEM_HEADER_BYTES <= this.#frameBytes;
    (priority === "urgent" && fits ? this.#urgent : this.#bulk).push(message);
    this.#bytes += message.length + ITEM_HEADER_BYTES;
  }

  /**
   * Returns the next frame: urgent messages first, then up to `maxBulkBytes` (at least 64) of bulk ones if `withBulk`.
   * The queue must not be empty.
   */
  nextFrame(withBulk: boolean, maxBulkBytes = this.#frameBytes): Frame {
    const items: Item[] = [];
    let room = this.#takeUrgent(items, this.#frameBytes);
    const bulkBytes = Math.min(maxBulkBytes, this.#frameBytes);
    const bulkRoom = Math.min(room, bulkBytes);
    if (withBulk) room -= bulkRoom - this.#takeBulk(items, bulkRoom, bulkBytes);
    assert(items.length > 0, "a frame holds at least one item");
    return writeFrame(items, this.#buffers.take(this.#frameBytes - room));
  }

  /** The frame was sent, so its memory can be reused. */
  release(frame: Frame): void {
    this.#buffers.give(frame.bytes);
  }

  #takeUrgent(items: Item[], room: number): number {
    for (let next = this.#urgent.peek(); next !== undefined; next = this.#urgent.peek()) {
      if (next.length + ITEM_HEADER_BYTES > room) break;
      items.push(wholeItem(next));
      room -= next.length + ITEM_HEADER_BYTES;
      this.#bytes -= next.length + ITEM_HEADER_BYTES;
      this.#urgent.shift();
    }
    return room;
  }

  #takeBulk(items: Item[], room: number, maxRoom: number): number {
    for (let next = this.#bulk.peek(); next !== undefined; next = this.#bulk.peek()) {
      const item = this.#bulkItem(next, room, maxRoom);
      if (item === null) break;
      items.push(item);
      room -= ITEM_HEADER_BYTES + item.bytes.length + (item.kind === FIRST ? TOTAL_BYTES : 0);
      this.#bytes -= item.bytes.length;
      this.#bulkSent += item.bytes.length;
      if (!item.ends) break;
      this.#bytes -= ITEM_HEADER_BYTES;
      this.#bulkSent = 0;
      this.#bulk.shift();
    }
    return room;
  }

  /** Returns the first bulk message, or as much of it as fits in `room`; null if that is too little for a fragment. */
  #bulkItem(message: Uint8Array, room: number, maxRoom: number): Item | null {
    const totalBytes = message.length;
    const fits = totalBytes + ITEM_HEADER_BYTES;
    if (this.#bulkSent === 0 && fits <= room) return wholeItem(message);
    if (this.#bulkSent === 0 && fits <= maxRoom) return null;
    if (room < maxRoom / MIN_FRAGMENT_SHARE) return null;
    if (this.#bulkSent === 0) {
      return {
        kind: FIRST,
        bytes: message.subarray(0, room - ITEM_HEADER_BYTES - TOTAL_BYTES),
        totalBytes,
        ends: false,
      };
    }
    const end = Math.min(totalBytes, this.#bulkSent + room - ITEM_HEADER_BYTES);
    return { kind: REST, bytes: message.subarray(this.#bulkSent, end), totalBytes, ends: end === totalBytes };
  }
}

function wholeItem(message: Uint8Array): Item {
  return { kind: WHOLE, bytes: message, totalBytes: message.length, ends: true };
}

function writeFrame(items: readonly Item[], bytes: Buffer): Frame {
  let at = 0;
  let messages = 0;
  let messageBytes = 0;
  for (const item of items) {
    const first = item.kind === FIRST;
    at = bytes.writeUInt32LE(itemHeader(item.kind, item.bytes.length + (first ? TOTAL_BYTES : 0)), at);
    if (first) at = bytes.writeUInt32LE(item.totalBytes, at);
    bytes.set(item.bytes, at);
    at += item.bytes.length;
    messageBytes += item.bytes.length;
    if (item.ends) messages += 1;
  }
  assert(at === bytes.length, "a frame has exactly the length that was reserved for it");
  return { bytes, messages, messageBytes };
}

/** A first-in, first-out queue without the cost of `Array.shift`. */
class Fifo<T> {
  #items: (T | undefined)[] = [];
  #head = 0;

  get length(): number {
    return this.#items.length - this.#head;
  }

  push(item: T): void {
    this.#items.push(item);
  }

  peek(): T | undefined {
    return this.#items[this.#head];
  }

  /** Drops the item that `peek` has returned. */
  shift(): void {
    this.#items[this.#head] = undefined;
    this.#head += 1;
    if (this.#head === this.#items.length) {
      this.#items = [];
      this.#head = 0;
    } else if (this.#head >= COMPACT_AT && this.#head * 2 >= this.#items.length) {
      this.#items = this.#items.slice(this.#head);
      this.#head = 0;
    }
  }
}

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
