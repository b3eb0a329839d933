import { createHash, createHmac, randomBytes } from "node:crypto";
import { SynodError } from "../../base/errors/synod-error.ts";

/** A secret shared by the members of a cluster and its administrators: 32 random bytes. */
export type Key = Uint8Array;

const TEXT_PATTERN = /^[0-9a-f]{64}$/i;
const FINGERPRINT_DIGITS = 16;

/** Generates a key or a token: 32 random bytes as 64 hex digits. */
export function drawKey(): string {
  return randomBytes(32).toString("hex");
}

/** Whether `parseKey` accepts this text. */
export function isKey(text: string): boolean {
  return TEXT_PATTERN.test(text.trim());
}

/**
 * Parses a key of 64 hex digits, ignoring surrounding white space. Otherwise throws a `SYNOD_ERR_BAD_REQUEST` that
 * names `source`.
 */
export function parseKey(text: string, source: string): Key {
  if (!isKey(text))
    throw new SynodError(
      "SYNOD_ERR_BAD_REQUEST",
      `${source} does not contain a key. A key is 32 random bytes, written as 64 hex digits.`,
    );
  return Uint8Array.from(Buffer.from(text.trim(), "hex"));
}

/** Parses one key or a list of keys. */
export function parseKeys(texts: string | readonly string[], source: string): Key[] {
  return [texts].flat().map((text) => parseKey(text, source));
}

/** A public identifier for a key: 16 hex digits of a hash, which reveal nothing about a random key. */
export function fingerprint(key: Key): string {
  return createHash("sha256").update("synod key fingerprint").update(key).digest("hex").slice(0, FINGERPRINT_DIGITS);
}

/** HMAC-SHA256 of `text`: 32 bytes that only a holder of the key can compute. */
export function hmac(key: Key, text: Uint8Array | string): Uint8Array {
  return createHmac("sha256", key).update(text).digest();
}
