import { fromUtf8, utf8 } from "../base/codec/utf8.ts";
import { SynodError } from "../base/errors/synod-error.ts";

/**
 * Bytes as a string with one character for each byte. Such strings sort in byte order and work as keys of a Map, which
 * byte arrays do not. Only used inside the state machine.
 */
export type ByteString = string;

/**
 * The most bytes for one call of `String.fromCharCode`. The longest key fits, so V8 stores it as a flat string and not
 * as a concatenation. Far more arguments could overflow the stack.
 */
const CHUNK = 8192;

/** The bytes from `start` to `end` as a byte string. */
export function byteStringOf(bytes: Uint8Array, start = 0, end = bytes.length): ByteString {
  if (end - start === 8) return eightBytes(bytes, start);
  let text = "";
  for (let at = start; at < end; at += CHUNK) {
    // `apply` accepts any array-like object, but its type only allows number[].
    text += String.fromCharCode.apply(null, bytes.subarray(at, Math.min(at + CHUNK, end)) as unknown as number[]);
  }
  return text;
}

/** A fast path of `byteStringOf` for keys of eight bytes, such as generated ids. It takes a quarter of the time. */
function eightBytes(bytes: Uint8Array, at: number): ByteString {
  return String.fromCharCode(
    bytes[at] as number,
    bytes[at + 1] as number,
    bytes[at + 2] as number,
    bytes[at + 3] as number,
    bytes[at + 4] as number,
    bytes[at + 5] as number,
    bytes[at + 6] as number,
    bytes[at + 7] as number,
  );
}

/** The bytes of a byte string. */
export function bytesOf(text: ByteString): Uint8Array {
  const bytes = new Uint8Array(text.length);
  for (let at = 0; at < text.length; at++) bytes[at] = text.charCodeAt(at);
  return bytes;
}

/** Encodes `text` as UTF-8. Throws `SYNOD_ERR_BAD_REQUEST` for a lone surrogate, which cannot be encoded. */
export function keyFromText(text: string): Uint8Array {
  const bytes = utf8(text);
  // A string that encodes to one byte per character has no surrogates, so the slower check can be skipped.
  if (bytes.length !== text.length && !text.isWellFormed())
    throw new SynodError("SYNOD_ERR_BAD_REQUEST", "The text is not valid Unicode: it has a lone surrogate.");
  return bytes;
}

/**
 * The text of a key, or null if its bytes are not valid UTF-8. `keyFromText` turns the text back into the same bytes.
 */
export function keyToText(key: Uint8Array): string | null {
  return fromUtf8(key);
}
