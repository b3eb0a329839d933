import {
  ConnectionError,
  ErrorCode,
  Flag,
  type Frame,
  FRAME_HEADER_BYTES,
  FrameType,
  MAX_FRAME_BYTES,
  NO_BYTES,
  PREFACE,
} from "./frames.ts";
import { headersTooLarge, MAX_HEADER_BYTES } from "./hpack.ts";

const MAX_CONTINUATIONS = 16;
const PRIORITY_BYTES = 5;

const broken = (message: string): ConnectionError => new ConnectionError(ErrorCode.protocol, message);

/**
 * Splits a connection's bytes into frames and checks their form. It removes padding and priorities, and joins a HEADERS
 * frame with its CONTINUATION frames. It copies only frames that span two reads.
 */
export class FrameReader {
  readonly #receive: (frame: Frame, paddedBytes: number) => void;
  readonly #frame: Frame = { type: 0, flags: 0, streamId: 0, bytes: NO_BYTES, start: 0, end: 0 };
  #prefaceRead = 0;
  /** The buffer for an unfinished frame, or for its header while the length is unknown. */
  #partial = NO_BYTES;
  #filled = 0;
  /** A HEADERS frame that waits for a CONTINUATION. */
  #headers: Frame | undefined;
  #continuations = 0;

  /** `paddedBytes` is the length of the payload on the wire, which flow control counts. */
  constructor(receive: (frame: Frame, paddedBytes: number) => void) {
    this.#receive = receive;
  }

  get bufferedBytes(): number {
    return this.#partial.length + (this.#headers?.end ?? 0);
  }

  /** Throws a `ConnectionError` for a malformed frame. */
  read(chunk: Buffer): void {
    let at = 0;
    while (this.#prefaceRead < PREFACE.length && at < chunk.length) {
      if (chunk[at++] !== PREFACE[this.#prefaceRead++]) throw broken("This is not HTTP/2.");
    }
    while (at < chunk.length) {
      const hasHeader = this.#filled === 0 && at + FRAME_HEADER_BYTES <= chunk.length;
      const end = hasHeader ? at + frameBytes(chunk, at) : chunk.length + 1;
      if (end <= chunk.length) {
        this.#parse(chunk, at, end);
        at = end;
      } else at += this.#collect(chunk, at);
    }
    this.#frame.bytes = NO_BYTES;
  }

  /** Appends to the unfinished frame, and returns the number of bytes consumed. */
  #collect(chunk: Buffer, at: number): number {
    if (this.#filled === 0) this.#partial = Buffer.allocUnsafeSlow(FRAME_HEADER_BYTES);
    const copied = chunk.copy(this.#partial, this.#filled, at);
    this.#filled += copied;
    if (this.#filled === FRAME_HEADER_BYTES) {
      const header = this.#partial;
      this.#partial = Buffer.allocUnsafeSlow(frameBytes(header, 0));
      this.#partial.set(header);
    }
    if (this.#filled === this.#partial.length) {
      const whole = this.#partial;
      this.#partial = NO_BYTES;
      this.#filled = 0;
      this.#parse(whole, 0, whole.length);
    }
    return copied;
  }

  #parse(bytes: Buffer, at: number, end: number): void {
    const frame = this.#frame;
    frame.type = bytes[at + 3] ?? 0;
    frame.flags = bytes[at + 4] ?? 0;
    frame.streamId = bytes.readInt32BE(at + 5) & 0x7fff_ffff;
    frame.bytes = bytes;
    frame.start = at + FRAME_HEADER_BYTES;
    frame.end = end;
    const length = end - frame.start;
    if (this.#headers !== undefined) return this.#continue(this.#headers, frame);
    if (!validStream(frame)) throw broken(`A frame of type ${frame.type} is not allowed on stream ${frame.streamId}.`);
    if (!validLength(frame, length))
      throw new ConnectionError(ErrorCode.frameSize, `A frame of type ${frame.type} has the wrong length.`);
    if (frame.type <= FrameType.priority) trim(frame);
    if (frame.type !== FrameType.headers || (frame.flags & Flag.endHeaders) !== 0) return this.#receive(frame, length);
    this.#headers = { ...frame, bytes: NO_BYTES, start: 0, end: 0 };
    this.#continuations = 0;
    append(this.#headers, frame);
  }

  #continue(headers: Frame, frame: Frame): void {
    if (frame.type !== FrameType.continuation || frame.streamId !== headers.streamId)
      throw broken("Another frame interrupts a header block.");
    if (++this.#continuations > MAX_CONTINUATIONS)
      throw new ConnectionError(ErrorCode.enhanceYourCalm, "A header block has too many frames.");
    append(headers, frame);
    if ((frame.flags & Flag.endHeaders) === 0) return;
    this.#headers = undefined;
    this.#receive(headers, headers.end);
  }
}

function append(headers: Frame, { bytes, start, end }: Frame): void {
  headers.end += end - start;
  if (headers.end > MAX_HEADER_BYTES) throw headersTooLarge();
  // Avoid Node's buffer pool: a small slice would keep the whole pool alive.
  const joined = Buffer.allocUnsafeSlow(headers.end);
  bytes.copy(joined, headers.bytes.copy(joined), start, end);
  headers.bytes = joined;
}

function frameBytes(bytes: Buffer, at: number): number {
  const length = bytes.readInt32BE(at) >>> 8;
  if (length > MAX_FRAME_BYTES)
    throw new ConnectionError(ErrorCode.frameSize, `A frame is larger than ${MAX_FRAME_BYTES} bytes.`);
  return FRAME_HEADER_BYTES + length;
}

function validStream({ type, streamId }: Frame): boolean {
  if (type <= FrameType.reset) return streamId !== 0;
  if (type === FrameType.settings || type === FrameType.ping || type === FrameType.goAway) return streamId === 0;
  return type !== FrameType.pushPromise && type !== FrameType.continuation;
}

function validLength({ type, flags }: Frame, length: number): boolean {
  switch (type) {
    case FrameType.priority:
      return length === PRIORITY_BYTES;
    case FrameType.reset:
    case FrameType.windowUpdate:
      return length === 4;
    case FrameType.settings:
      return (flags & Flag.ack) === 0 ? length % 6 === 0 : length === 0;
    case FrameType.ping:
      return length === 8;
    case FrameType.goAway:
      return length >= 8;
    default:
      return true;
  }
}

/** Removes the padding and the priority of a DATA, HEADERS or PRIORITY frame. */
function trim(frame: Frame): void {
  const { type, flags, bytes } = frame;
  if (type !== FrameType.priority && (flags & Flag.padded) !== 0) frame.end -= bytes[frame.start++] ?? 0;
  const hasPriority = type === FrameType.priority || (type === FrameType.headers && (flags & Flag.priority) !== 0);
  if (hasPriority) frame.start += PRIORITY_BYTES;
  if (frame.start > frame.end) throw broken("A frame is too short for its padding or priority.");
  if (hasPriority && (bytes.readInt32BE(frame.start - PRIORITY_BYTES) & 0x7fff_ffff) === frame.streamId)
    throw broken("A stream depends on itself.");
}
