import { ByteReader, DecodeError } from "../../base/codec/byte-reader.ts";
import { ByteWriter } from "../../base/codec/byte-writer.ts";
import { utf8 } from "../../base/codec/utf8.ts";
import { LIMITS } from "../../base/limits.ts";
import { keyToText } from "../key.ts";
import { authorEnd } from "../owners/author.ts";
import { OWNER_CODE, prefixEnd } from "../owners/owner.ts";

/** The user behind a command from the etcd port. Commands from synod's own API have no etcd principal. */
export interface EtcdPrincipal {
  /** Empty if the request named no user. */
  readonly user: string;
  /** The revision of the user table at which the user authenticated. */
  readonly revision: number;
}

export const ANONYMOUS: EtcdPrincipal = Object.freeze({ user: "", revision: 0 });

/** The maximum length of a user or role name, in UTF-8 bytes. */
export const MAX_NAME_BYTES = LIMITS.userNameBytes.value;

/**
 * The first byte of a command with an etcd principal. No command in `COMMANDS` has this code, so `validateCommand`
 * rejects a principal that a client has forged.
 *
 *     code u8, name length u8, name, revision u53 unless the name is empty, the command
 */
export const ETCD_PRINCIPAL_CODE = 14;

/**
 * Commands up to this size are encoded in a shared buffer, because allocating one for each costs more than the copy.
 */
const MAX_SHARED_BYTES = 512;
const shared = new ByteWriter(8_192);

/** Joins encoded prefixes and a command. */
export function withPrefixes(...parts: readonly Uint8Array[]): Uint8Array {
  let bytes = 0;
  for (const part of parts) bytes += part.length;
  const writer = bytes <= MAX_SHARED_BYTES ? shared.reset() : new ByteWriter(bytes);
  for (const part of parts) writer.raw(part);
  return writer.take();
}

/** Prefixes an encoded command with its etcd principal. The name must not exceed `MAX_NAME_BYTES`. */
export function withEtcdPrincipal({ user, revision }: EtcdPrincipal, command: Uint8Array): Uint8Array {
  const bytes = command.length + 3 * user.length + 10;
  const writer = (bytes <= MAX_SHARED_BYTES ? shared.reset() : new ByteWriter(bytes)).u8(ETCD_PRINCIPAL_CODE);
  if (user === "") return writer.u8(0).raw(command).take();
  const name = utf8(user);
  return writer.u8(name.length).raw(name).u53(revision).raw(command).take();
}

/** The offset of the command itself: 0 if it has no author, no owner and no etcd principal. */
export function commandStart(bytes: Uint8Array): number {
  const at = prefixEnd(bytes, authorEnd(bytes), OWNER_CODE);
  if (bytes[at] !== ETCD_PRINCIPAL_CODE) return at;
  const nameBytes = bytes[at + 1] ?? 0;
  return at + (nameBytes === 0 ? 2 : 10 + nameBytes);
}

/** A view of the command itself, without its author, its owner and its etcd principal. */
export function withoutEtcdPrincipal(bytes: Uint8Array): Uint8Array {
  const start = commandStart(bytes);
  return start === 0 ? bytes : bytes.subarray(start);
}

/** The principal of a command that has one. Throws `DecodeError`. */
export function principalOf(bytes: Uint8Array): EtcdPrincipal {
  if (bytes[1] === 0) return ANONYMOUS;
  const reader = new ByteReader(bytes.subarray(1));
  return { user: decodeName(reader.raw(reader.u8())), revision: reader.u53() };
}

/** Throws `DecodeError` if the name is too long or not UTF-8. */
export function decodeName(bytes: Uint8Array): string {
  const name = bytes.length > MAX_NAME_BYTES ? null : keyToText(bytes);
  if (name === null) throw new DecodeError(`a name must be at most ${MAX_NAME_BYTES} bytes of UTF-8`);
  return name;
}
