import { ByteReader, DecodeError } from "../../base/codec/byte-reader.ts";
import { ByteWriter } from "../../base/codec/byte-writer.ts";
import { keyToText } from "../key.ts";

/** The most bytes that the keys under a prefix may take; see `PrefixSizes`. */
export interface ByteQuota {
  readonly prefix: Uint8Array;
  readonly maxBytes: number;
}

/**
 * The identity behind a command, and what its access rules allow. The command carries all of it through the log, so its
 * result never depends on the rules that one member has loaded.
 */
export interface Owner {
  /** Empty for a client without an identity, and for a member's own commands. */
  readonly name: string;
  /** Whether it may use only the leases and sessions that it made. */
  readonly confined: boolean;
  /** Null means no limit of its own. */
  readonly maxLeases: number | null;
  readonly quotas: readonly ByteQuota[];
}

/** The owner of a command that names none. */
export const NOBODY: Owner = Object.freeze({ name: "", confined: false, maxLeases: null, quotas: [] });

/**
 * The first byte of a command with an owner. No command in `COMMANDS` has this code, so `validateCommand` rejects an
 * owner that a client has forged.
 *
 *     code u8, length u32, then in that many bytes: name text, confined u8, maxLeases + 1 u53 or 0, quotas u32, and for
 *     each a prefix and maxBytes u53. The command follows, perhaps with a caller.
 */
export const OWNER_CODE = 15;
const HEAD_BYTES = 5;
const MIN_QUOTA_BYTES = 12;

/** The bytes that go before each command of this owner. */
export function encodeOwner({ name, confined, maxLeases, quotas }: Owner): Uint8Array {
  const body = new ByteWriter().text(name).u8(confined ? 1 : 0);
  body.u53(maxLeases === null ? 0 : maxLeases + 1).u32(quotas.length);
  for (const { prefix, maxBytes } of quotas) body.bytes(prefix).u53(maxBytes);
  return new ByteWriter().u8(OWNER_CODE).bytes(body.view()).finish();
}

/** Where the owner of a command ends: 0 if it has none. */
export function ownerEnd(bytes: Uint8Array): number {
  if (bytes[0] !== OWNER_CODE) return 0;
  if (bytes.length < HEAD_BYTES) return bytes.length;
  return HEAD_BYTES + new DataView(bytes.buffer, bytes.byteOffset).getUint32(1, true);
}

/** The owner of a command that has one. The prefixes are views. Throws `DecodeError`. */
export function ownerOf(bytes: Uint8Array): Owner {
  const reader = new ByteReader(new ByteReader(bytes.subarray(1)).bytes());
  const [name, confined, leases] = [reader.text(), reader.boolean(), reader.u53()];
  const quotas = reader.list(MIN_QUOTA_BYTES, () => ({ prefix: reader.bytes(), maxBytes: reader.u53() }));
  reader.end();
  return { name, confined, maxLeases: leases === 0 ? null : leases - 1, quotas };
}

/** Whether an owner may use a lease or a session. */
export function mayUse({ name, confined }: Owner, thing: { readonly owner: string }): boolean {
  return !confined || thing.owner === name;
}

/** Reads the name of an owner that fills the rest of a snapshot record. Throws `DecodeError`. */
export function readOwnerName(reader: ByteReader): string {
  const name = reader.remaining === 0 ? "" : keyToText(reader.raw(reader.remaining));
  if (name === null) throw new DecodeError("the name of an owner is not UTF-8");
  return name;
}
