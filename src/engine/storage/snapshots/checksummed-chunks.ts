import { bound } from "../../../base/codec/bound.ts";
import { ByteWriter } from "../../../base/codec/byte-writer.ts";
import { CHUNK_BYTES, chunkChecksum, CHECKSUMMED_CHUNK_BYTES } from "./snapshot-format.ts";

/**
 * This many chunks are written at once. Each write costs a turn of the event loop, in which heavy load can add as many
 * bytes to the WAL. With smaller writes, the WAL would grow faster than the snapshot.
 */
const CHUNKS_PER_WRITE = bound("chunksPerWrite", 16);

/** Splits the state of a snapshot into chunks, each with its checksum, and collects them for one write. */
export class ChecksummedChunks {
  readonly #slot: number;
  readonly #writer = new ByteWriter(CHUNKS_PER_WRITE.value * CHECKSUMMED_CHUNK_BYTES);
  /** Where the open chunk begins in the writer, and its index in the snapshot. */
  #start = 0;
  #index = 0;
  #stateBytes = 0;

  constructor(slot: number) {
    this.#slot = slot;
  }

  /** The bytes of state pushed so far. */
  get stateBytes(): number {
    return this.#stateBytes;
  }

  /** Whether the buffer is full and should be written. If so, all its chunks are complete. */
  get isFull(): boolean {
    return this.#writer.length === CHUNKS_PER_WRITE.value * CHECKSUMMED_CHUNK_BYTES;
  }

  /**
   * Copies from `piece`, starting at `from`, until it runs out or the current chunk is full. Returns the byte count.
   */
  push(piece: Uint8Array, from: number): number {
    const room = CHUNK_BYTES - (this.#writer.length - this.#start);
    const taken = piece.subarray(from, from + room);
    this.#writer.raw(taken);
    this.#stateBytes += taken.length;
    if (taken.length === room) this.#appendChecksum();
    return taken.length;
  }

  /** Completes the last chunk, which may be shorter. */
  end(): void {
    if (this.#writer.length > this.#start) this.#appendChecksum();
  }

  /** The chunks since the last `reset`, valid until the next call. */
  view(): Uint8Array {
    return this.#writer.view();
  }

  reset(): void {
    this.#writer.reset();
    this.#start = 0;
  }

  #appendChecksum(): void {
    const chunk = this.#writer.view().subarray(this.#start);
    this.#writer.u32(chunkChecksum(chunk, this.#slot, this.#index));
    this.#start = this.#writer.length;
    this.#index += 1;
  }
}
