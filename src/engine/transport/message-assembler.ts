import { assert } from "../../base/codec/assert.ts";
import { ByteReader, DecodeError } from "../../base/codec/byte-reader.ts";
import { FIRST, REST, WHOLE, itemKind, itemLength } from "./frame-format.ts";

/** Decodes the frames of one link into messages. Must not be used again after it has thrown. */
export class MessageAssembler {
  readonly #messageBytes: number;
  #partial: Uint8Array | null = null;
  #filled = 0;

  /** `messageBytes` is the maximum size of a message. */
  constructor(messageBytes: number) {
    this.#messageBytes = messageBytes;
  }

  /**
   * Returns the messages that end in this frame, in order. Those that arrived in one piece are views of the frame.
   * Throws `DecodeError` if the frame is malformed or exceeds a limit.
   */
  read(frame: Uint8Array): Uint8Array[] {
    const reader = new ByteReader(frame);
    const messages: Uint8Array[] = [];
    if (reader.remaining === 0) throw new DecodeError("a frame without items");
    while (reader.remaining > 0) {
      const header = reader.u32();
      const bytes = reader.raw(itemLength(header));
      const message = this.#item(itemKind(header), bytes);
      if (message !== null) messages.push(message);
    }
    return messages;
  }

  #item(kind: number, bytes: Uint8Array): Uint8Array | null {
    switch (kind) {
      case WHOLE:
        return bytes;
      case FIRST:
        return this.#begin(bytes);
      case REST:
        return this.#continue(bytes);
      default:
        throw new DecodeError(`unknown item kind ${kind}`);
    }
  }

  #begin(bytes: Uint8Array): null {
    if (this.#partial !== null) throw new DecodeError("a message begins inside another");
    const reader = new ByteReader(bytes);
    const totalBytes = reader.u32();
    const piece = reader.raw(reader.remaining);
    if (totalBytes > this.#messageBytes)
      throw new DecodeError(`a message of ${totalBytes} bytes exceeds ${this.#messageBytes}`);
    if (piece.length === 0 || piece.length >= totalBytes)
      throw new DecodeError("the first fragment of a message is empty or holds all of it");
    // Uninitialized memory is safe here, because the message is returned only once every byte is written. Pages that
    // are never written cost no memory.
    this.#partial = Buffer.allocUnsafeSlow(totalBytes);
    this.#partial.set(piece);
    this.#filled = piece.length;
    return null;
  }

  #continue(bytes: Uint8Array): Uint8Array | null {
    const partial = this.#partial;
    if (partial === null) throw new DecodeError("a fragment without a message");
    if (bytes.length === 0) throw new DecodeError("an empty fragment");
    if (bytes.length > partial.length - this.#filled) throw new DecodeError("a fragment exceeds its message");
    partial.set(bytes, this.#filled);
    this.#filled += bytes.length;
    assert(this.#filled <= partial.length, "fragments stay within their message");
    if (this.#filled < partial.length) return null;
    this.#partial = null;
    return partial;
  }
}
