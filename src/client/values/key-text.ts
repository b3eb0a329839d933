import { bytesOf } from "../../api/bytes.ts";
import type { Check } from "../../base/input/checks.ts";
import { keyToText } from "../../store/key.ts";
import { MAX_KEY_BYTES } from "../../store/limits.ts";

// Other clients can write keys that are not UTF-8. In such a key, each byte from 0x80 becomes a lone surrogate, as in
// Python's file names. So every key has a string of its own, with which it can be read and deleted.
const ESCAPE = 0xdc00;

export function keyText(key: Uint8Array): string {
  return keyToText(key) ?? String.fromCharCode(...Array.from(key, (byte) => (byte < 0x80 ? byte : ESCAPE + byte)));
}

/** Converts a key or prefix to bytes. Refuses lone surrogates, except those with which `keyText` escapes raw bytes. */
export const keyBytes: Check<Uint8Array> = (key, path) => {
  if (key instanceof Uint8Array) return Buffer.from(key);
  if (typeof key !== "string" || key.isWellFormed() || key.length > MAX_KEY_BYTES) return bytesOf(key, path);
  const bytes = Uint8Array.from(key, (character) => character.charCodeAt(0));
  return keyText(bytes) === key ? bytes : bytesOf(key, path);
};
