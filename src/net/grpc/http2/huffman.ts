import { ConnectionError, ErrorCode } from "./frames.ts";

/** The length in bits of each byte's code (RFC 7541, appendix B). The code is canonical, so the lengths define it. */
const CODE_BITS = [
  13, 23, 28, 28, 28, 28, 28, 28, 28, 24, 30, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 30, 28, 28, 28, 28, 28, 28,
  28, 28, 28, 6, 10, 10, 12, 13, 6, 8, 11, 10, 10, 8, 11, 8, 6, 6, 6, 5, 5, 5, 6, 6, 6, 6, 6, 6, 6, 7, 8, 15, 6, 12, 10,
  13, 6, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 8, 7, 8, 13, 19, 13, 14, 6, 15, 5, 6, 5, 6,
  5, 6, 6, 6, 5, 7, 7, 6, 6, 6, 5, 6, 7, 6, 5, 5, 6, 7, 7, 7, 7, 7, 15, 11, 14, 13, 28, 20, 22, 20, 20, 22, 22, 22, 23,
  22, 23, 23, 23, 23, 23, 24, 23, 24, 24, 22, 23, 24, 23, 23, 23, 23, 21, 22, 23, 22, 23, 23, 24, 22, 21, 20, 22, 22,
  23, 23, 21, 23, 22, 22, 24, 21, 22, 23, 23, 21, 21, 22, 21, 23, 22, 23, 23, 20, 22, 22, 22, 23, 22, 22, 23, 26, 26,
  20, 19, 22, 23, 22, 25, 26, 26, 26, 27, 27, 26, 24, 25, 19, 21, 26, 27, 27, 26, 27, 24, 21, 21, 26, 26, 28, 27, 27,
  27, 20, 24, 20, 21, 22, 21, 21, 23, 22, 22, 25, 25, 24, 24, 26, 23, 26, 27, 26, 26, 27, 27, 27, 27, 27, 28, 27, 27,
  27, 27, 27, 26,
];
const MIN_BITS = 5;
const MAX_BITS = 30;

/** The bytes in the order of their codes. */
const SYMBOLS = Uint8Array.from(CODE_BITS.keys()).sort((a, b) => (CODE_BITS[a] ?? 0) - (CODE_BITS[b] ?? 0) || a - b);
/** The number of codes of each length. */
const COUNTS = Uint8Array.from({ length: MAX_BITS + 1 }, (_, bits) => CODE_BITS.filter((each) => each === bits).length);

const scratch = Buffer.alloc(1024);

/** Decodes a Huffman-coded HPACK string. Throws a `ConnectionError` for an invalid code or invalid padding. */
export function decodeHuffman(bytes: Buffer, start: number, end: number): string {
  const longest = Math.ceil(((end - start) * 8) / MIN_BITS);
  const text = longest <= scratch.length ? scratch : Buffer.allocUnsafe(longest);
  let length = 0;
  let bits = 0;
  // The position of the code among those of its length, and the number of shorter codes.
  let rank = 0;
  let shorter = 0;
  for (let at = start; at < end; at++) {
    const byte = bytes[at] ?? 0;
    for (let shift = 7; shift >= 0; shift--) {
      rank = (rank << 1) | ((byte >> shift) & 1);
      const count = COUNTS[++bits] ?? 0;
      if (rank < count) {
        text[length++] = SYMBOLS[shorter + rank] ?? 0;
        bits = rank = shorter = 0;
      } else {
        if (bits === MAX_BITS) throw new ConnectionError(ErrorCode.compression, "A Huffman code is invalid.");
        rank -= count;
        shorter += count;
      }
    }
  }
  const padding = (1 << bits) - 1;
  if (bits > 7 || ((bytes[end - 1] ?? 0) & padding) !== padding)
    throw new ConnectionError(ErrorCode.compression, "A Huffman string has invalid padding.");
  return text.toString("latin1", 0, length);
}
