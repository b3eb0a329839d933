/** The highest ASCII code. Short ASCII strings are copied in a loop, which is several times faster than an encoder. */
const LAST_ASCII = 0x7f;
const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** Encodes a string as UTF-8. A lone surrogate cannot be encoded and becomes a replacement character. */
export function utf8(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length);
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code > LAST_ASCII) return encoder.encode(text);
    bytes[at] = code;
  }
  return bytes;
}

/** Decodes UTF-8. Null if the bytes are not valid UTF-8. */
export function fromUtf8(bytes: Uint8Array): string | null {
  try {
    return decoder.decode(bytes);
  } catch {
    return null;
  }
}
