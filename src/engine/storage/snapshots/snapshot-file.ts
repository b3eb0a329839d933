import { assert } from "../../../base/codec/assert.ts";
import type { SnapshotHandle } from "../../../paxos/records.ts";
import { corrupt } from "../errors.ts";
import type { FileHandle, FileSystem, SnapshotReader } from "../interface.ts";
import {
  CHUNK_BYTES,
  encodeSnapshotHeader,
  CHUNKS_PER_READ,
  readChunks,
  readSnapshotHeader,
  CHECKSUMMED_CHUNK_BYTES,
  type SnapshotShape,
} from "./snapshot-format.ts";
import { ChecksummedChunks } from "./checksummed-chunks.ts";

/** A snapshot is synced in parts of this size, so that no sync of the WAL waits behind all of it. */
const SYNC_BYTES = 8 * 1024 * 1024;

/** Streams the state of a snapshot to `file`, with a few chunks in memory at a time. */
export async function writeSnapshotFile(
  file: FileHandle,
  handle: SnapshotHandle,
  state: AsyncIterable<Uint8Array>,
): Promise<void> {
  const headerBytes = encodeSnapshotHeader({ handle, size: 0 }).length;
  const chunks = new ChecksummedChunks(handle.slot);
  let position = headerBytes;
  let synced = 0;
  const flush = async (): Promise<void> => {
    const bytes = chunks.view();
    if (bytes.length > 0) await file.write(bytes, position);
    position += bytes.length;
    chunks.reset();
    if (position - synced < SYNC_BYTES) return;
    await file.datasync();
    synced = position;
  };
  for await (const piece of state) {
    for (let at = 0; at < piece.length;) {
      at += chunks.push(piece, at);
      if (chunks.isFull) await flush();
    }
  }
  chunks.end();
  await flush();
  await file.write(encodeSnapshotHeader({ handle, size: chunks.stateBytes }), 0);
}

/** An open snapshot file with a reference count: the last holder to release it closes the file. */
export class SnapshotFile {
  readonly handle: SnapshotHandle;
  readonly size: number;
  readonly #path: string;
  readonly #file: FileHandle;
  readonly #shape: SnapshotShape;
  #holders = 1;

  private constructor(path: string, file: FileHandle, shape: SnapshotShape) {
    this.#path = path;
    this.#file = file;
    this.handle = shape.header.handle;
    this.size = shape.header.size;
    this.#shape = shape;
  }

  /**
   * Opens a snapshot and verifies all of it. Throws `SYNOD_ERR_CORRUPT` when it is corrupt or was not taken at `slot`.
   */
  static async open(
    fileSystem: FileSystem,
    path: string,
    slot: number,
    { salvage = false } = {},
  ): Promise<SnapshotFile> {
    const file = await fileSystem.open(path, "read");
    try {
      const shape = await readSnapshotHeader(path, file, salvage);
      const { header } = shape;
      if (header.handle.slot !== slot)
        throw corrupt(path, 0, `this is the snapshot of slot ${header.handle.slot}, not ${slot}`);
      const count = Math.ceil(header.size / CHUNK_BYTES);
      const memory = memoryFor(count);
      for (let index = 0; index < count; index += CHUNKS_PER_READ.value)
        await readChunks(path, file, shape, [index, count], memory);
      return new SnapshotFile(path, file, shape);
    } catch (error) {
      await file.close();
      throw error;
    }
  }

  /** Creates a reader, which the caller must close. */
  reader(): SnapshotReader {
    assert(this.#holders > 0, "only an open snapshot file gets new readers");
    this.#holders += 1;
    let open = true;
    return {
      handle: this.handle,
      size: this.size,
      read: (offset, length, into) => {
        assert(open, "only an open snapshot reader reads");
        return this.#read(offset, length, into);
      },
      close: async () => {
        if (!open) return;
        open = false;
        await this.release();
      },
    };
  }

  /** Drops one reference. */
  async release(): Promise<void> {
    this.#holders -= 1;
    assert(this.#holders >= 0, "each holder releases a snapshot file once");
    if (this.#holders === 0) await this.#file.close();
  }

  async #read(offset: number, length: number, into?: Uint8Array): Promise<Uint8Array> {
    assert(offset >= 0 && length >= 0, "offset and length of a snapshot read are not negative");
    const end = Math.min(offset + length, this.size);
    const size = Math.max(0, end - offset);
    const bytes = into?.subarray(0, size) ?? new Uint8Array(size);
    const [firstChunk, endChunk] = [Math.floor(offset / CHUNK_BYTES), Math.ceil(end / CHUNK_BYTES)];
    const memory = memoryFor(endChunk - firstChunk);
    for (let index = firstChunk; index < endChunk;) {
      for (const chunk of await readChunks(this.#path, this.#file, this.#shape, [index, endChunk], memory)) {
        const start = index * CHUNK_BYTES;
        const from = Math.max(offset, start);
        bytes.set(chunk.subarray(from - start, Math.min(end, start + chunk.length) - start), from - offset);
        index += 1;
      }
    }
    return bytes;
  }
}

/** Memory for one read of up to `chunks` chunks. */
function memoryFor(chunks: number): Uint8Array {
  return new Uint8Array(Math.max(0, Math.min(chunks, CHUNKS_PER_READ.value)) * CHECKSUMMED_CHUNK_BYTES);
}
