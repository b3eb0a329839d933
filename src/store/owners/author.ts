import { DecodeError } from "../../base/codec/byte-reader.ts";
import { ByteWriter } from "../../base/codec/byte-writer.ts";
import { fromUtf8, utf8 } from "../../base/codec/utf8.ts";
import { HEAD_BYTES, prefixEnd } from "./owner.ts";

/**
 * The first byte of a command with an author: the principal that the member verified. It is apart from the owner, which
 * scopes retries, so a retry is known whether or not it has an author. No command in `COMMANDS` has this code, so
 * `validateCommand` rejects an author that a client has forged.
 *
 *     code u8, length u32, then in that many bytes: yieldsToLogins u8, name. The command follows, perhaps with an owner.
 */
export const AUTHOR_CODE = 17;

/** The first state version that knows authors, and records them with the time of each write. */
export const AUTHORS_SINCE = 2;

/** The author of the deletions with which a lease runs out. No principal has this name. */
export const EXPIRY = "expiry";

/**
 * The bytes that go before each command of this author. With `yieldsToLogins`, the state refuses the command if etcd's
 * authentication is enabled, which the member that admits it may not know yet.
 */
export function encodeAuthor(name: string, yieldsToLogins = false): Uint8Array {
  const bytes = utf8(name);
  const writer = new ByteWriter(HEAD_BYTES + 1 + bytes.length).u8(AUTHOR_CODE).u32(1 + bytes.length);
  return writer.u8(Number(yieldsToLogins)).raw(bytes).take();
}

/** Where the author of a command ends: 0 if it has none. */
export function authorEnd(command: Uint8Array): number {
  return prefixEnd(command, 0, AUTHOR_CODE);
}

/** The author of a command, if it has one. `end` comes from `authorEnd`. Throws `DecodeError`. */
export function authorOf(command: Uint8Array, end: number): string | undefined {
  return end === 0 ? undefined : decodeAuthor(command, HEAD_BYTES + 1, end);
}

export function yieldsToLogins(command: Uint8Array): boolean {
  return command[0] === AUTHOR_CODE && command[HEAD_BYTES] === 1;
}

/** The command in the form that this state version supports: without its author, below `AUTHORS_SINCE`. */
export function forVersion(command: Uint8Array, version: number): Uint8Array {
  return version < AUTHORS_SINCE ? command.subarray(authorEnd(command)) : command;
}

/** The name that was decoded last. Most names repeat it, and comparing is much faster than decoding. */
let last = { name: "", bytes: new Uint8Array() };

/** Throws `DecodeError` unless these bytes are a name. */
export function decodeAuthor(bytes: Uint8Array, start = 0, end = bytes.length): string {
  if (start >= end || end > bytes.length) throw new DecodeError("the name of an author is truncated");
  let same = end - start === last.bytes.length;
  for (let at = start; same && at < end; at++) same = bytes[at] === last.bytes[at - start];
  if (same) return last.name;
  const copy = new Uint8Array(bytes.subarray(start, end));
  const name = fromUtf8(copy);
  if (name === null) throw new DecodeError("the name of an author is not UTF-8");
  last = { name, bytes: copy };
  return name;
}
