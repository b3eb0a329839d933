import { read } from "node:fs";
import { promisify } from "node:util";

/** With O_DIRECT, the position, the length and the memory must all be aligned to the blocks of the disk. */
const BLOCK_BYTES = 4096;

/** Aligned memory that no read is using. */
let spare: Uint8Array | null = null;

/** Fills `into` from any position of a file that was opened with O_DIRECT. Returns less only at the end of the file. */
export async function readDirect(fd: number, position: number, into: Uint8Array): Promise<Uint8Array> {
  const skipped = position % BLOCK_BYTES;
  const length = Math.ceil((skipped + into.length) / BLOCK_BYTES) * BLOCK_BYTES;
  const memory = spare !== null && spare.length >= length ? spare : alignedMemory(length);
  spare = null;
  const { bytesRead } = await promisify(read)(fd, memory, 0, length, position - skipped);
  const wanted = memory.subarray(skipped, Math.min(bytesRead, skipped + into.length));
  into.set(wanted);
  if (memory.length <= 256 * BLOCK_BYTES) spare = memory;
  return into.subarray(0, wanted.length);
}

/** V8 maps whole pages for a resizable buffer, so it begins at the start of a page. */
function alignedMemory(length: number): Uint8Array {
  return new Uint8Array(new ArrayBuffer(length, { maxByteLength: length }), 0, length);
}
