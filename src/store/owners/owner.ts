import { LIMITS } from "../../base/limits.ts";
import { ByteReader } from "../../base/codec/byte-reader.ts";
import { ByteWriter } from "../../base/codec/byte-writer.ts";
import type { Sender } from "../../engine/state/sender.ts";

/** The most bytes that the keys under a prefix may take; see `PrefixSizes`. */
export interface ByteQuota {
  readonly prefix: Uint8Array;
  readonly maxBytes: number;
}

/**
 * The principal behind a command, and what its access rules allow. The command carries all of it through the log, so
 * its result never depends on the rules that one member has loaded.
 */
export interface Owner extends Sender {
  /** The most leases that the owner may have. Null if its access rules set no limit. */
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
 *     each a prefix and maxBytes u53. The command follows, perhaps with an etcd principal.
 */
export const OWNER_CODE = 15;
/** The code and the length of an owner or an author. */
export const HEAD_BYTES = 5;
const MIN_QUOTA_BYTES = 12;

/** The bytes that go before each command of this owner. */
export function encodeOwner({ name, confined, maxLeases, quotas }: Owner): Uint8Array {
  const body = new ByteWriter().text(name).u8(confined ? 1 : 0);
  body.u53(maxLeases === null ? 0 : maxLeases + 1).u32(quotas.length);
  for (const { prefix, maxBytes } of quotas) body.bytes(prefix).u53(maxBytes);
  return new ByteWriter().u8(OWNER_CODE).bytes(body.view()).finish();
}

/** Where the owner or the author that begins at `start` ends. It is `start` if the command has no such `code` there. */
export function prefixEnd(bytes: Uint8Array, start: number, code: number): number {
  if (bytes[start] !== code) return start;
  if (bytes.length < start + HEAD_BYTES) return bytes.length;
  let length = 0;
  for (let at = start + HEAD_BYTES - 1; at > start; at--) length = (length << 8) | (bytes[at] as number);
  return start + HEAD_BYTES + (length >>> 0);
}

/** The owner of a command that has one. The prefixes are views. Throws `DecodeError`. */
export function ownerOf(bytes: Uint8Array): Owner {
  const reader = new ByteReader(new ByteReader(bytes.subarray(1)).bytes());
  const [name, confined, leases] = [reader.text(), reader.boolean(), reader.u53()];
  const quotas = reader.list(MIN_QUOTA_BYTES, () => ({ prefix: reader.bytes(), maxBytes: reader.u53() }));
  reader.end();
  // Results that are kept for retries take memory as keys do, so the owner's quotas limit them too.
  const allowed = quotas.reduce((sum, { maxBytes }) => sum + maxBytes, 0);
  const maxKeptBytes = quotas.length === 0 ? undefined : Math.max(allowed, LIMITS.keptBytes.value);
  return { name, confined, maxLeases: leases === 0 ? null : leases - 1, quotas, maxKeptBytes };
}
