import { randomBytes } from "node:crypto";

/** A random first nonce, low enough to count up from without overflow. */
export function drawNonceSeed(): number {
  return randomBytes(6).readUIntBE(0, 6);
}
