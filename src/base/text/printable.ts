import { isUtf8 } from "node:buffer";

// Unicode's classes are spelled out, because a regular expression with `\p` slows down the start of each command.
/** The class Cc. */
const CC = String.raw`\0-\x1f\x7f-\x9f`;
const HAS_CC = new RegExp(`[${CC}]`);
/** The classes Cc, Zl, Zp and Bidi_Control. */
const CONTROL = new RegExp(String.raw`[${CC}\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]`, "g");

const ESCAPES: Readonly<Record<string, string>> = { "\n": "\\n", "\r": "\\r", "\t": "\\t" };

/**
 * Escapes control characters. Anybody with write access can put them in a key, and a terminal would interpret some of
 * them.
 */
export function printable(text: string): string {
  return text.replace(CONTROL, (character) => {
    const code = character.charCodeAt(0).toString(16);
    return ESCAPES[character] ?? (code.length > 2 ? `\\u${code.padStart(4, "0")}` : `\\x${code.padStart(2, "0")}`);
  });
}

export function hasControlCharacter(text: string): boolean {
  return HAS_CC.test(text);
}

/** JSON on one line. `JSON.stringify` alone escapes only the control characters below the space. */
export function printableJson(value: object | string): string {
  return JSON.stringify(value).replace(CONTROL, (found) => `\\u${found.charCodeAt(0).toString(16).padStart(4, "0")}`);
}

/** Bytes as text, or as base64 if they are not UTF-8. */
export function showBytes(bytes: Uint8Array): string {
  return isUtf8(bytes) ? Buffer.from(bytes).toString() : `base64:${Buffer.from(bytes).toString("base64")}`;
}

/** A key in quotes, for a message. */
export function quoteBytes(bytes: Uint8Array): string {
  return printableJson(showBytes(bytes));
}

/** A number with its noun, such as "1 key" or "2 keys". */
export function count(number: number, noun: string): string {
  return `${number} ${noun}${number === 1 ? "" : "s"}`;
}

/** Quotes a word for a shell, if it needs that. Control characters become escapes that bash and zsh understand. */
export function shellWord(word: string): string {
  // A plain word needs no quotes, unless it begins with "=", which zsh would expand.
  if (/^(?!=)[\w./:@,=-]+$/.test(word)) return word;
  if (printable(word) === word) return `'${word.replaceAll("'", "'\\''")}'`;
  const escape = (character: string): string => Buffer.from(character).toString("hex").replace(/../g, "\\x$&");
  return `$'${word.replace(/['\\]/g, "\\$&").replace(CONTROL, escape)}'`;
}
