// Shows keys and values as text. They arrive as byte strings, with one character for each byte. They are untrusted,
// because anybody with write access chooses them.

/** Characters that are invisible, look like a space, or change the direction of other text. */
const HIDDEN = /(?! )[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}]/gu;
const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** Null if the bytes are not UTF-8. */
export function decode(bytes: string): string | null {
  try {
    return decoder.decode(new Uint8Array(bytes.length).map((_, at) => bytes.charCodeAt(at)));
  } catch {
    return null;
  }
}

export function encode(text: string): string {
  return Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join("");
}

export function hexOf(byte: string): string {
  return byte.charCodeAt(0).toString(16).padStart(2, "0");
}

/** Decodes a byte string as UTF-8. If it is not valid UTF-8, escapes each non-ASCII byte as `\xNN` instead. */
export function textOf(bytes: string): string {
  return decode(bytes) ?? bytes.replace(/[\x80-\xff]/g, (byte) => `\\x${hexOf(byte)}`);
}

export function reveal(text: string): string {
  return text.replace(HIDDEN, (found) =>
    found < "\x80" ? `\\x${hexOf(found)}` : `\\u{${found.codePointAt(0)?.toString(16)}}`,
  );
}

/** A key as text for display, escaped so that no two keys have the same text. */
export function showKey(bytes: string): string {
  return reveal(textOf(bytes.replaceAll("\\", "\\\\"))).replace(/^ | $/g, "\\x20");
}

/** Reverses `showKey`, so that a search can name any bytes. */
export function parseKey(text: string): string {
  return encode(text).replace(
    /\\\\|\\x([\da-f]{2})|\\u\{((?:10|[\da-f])?[\da-f]{1,4})\}/gi,
    (_, byte?: string, point?: string) => {
      if (byte !== undefined) return String.fromCharCode(parseInt(byte, 16));
      return point === undefined ? "\\" : encode(String.fromCodePoint(parseInt(point, 16)));
    },
  );
}
