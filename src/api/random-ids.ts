import { randomBytes, randomInt } from "node:crypto";
import type { LeaseId } from "./types.ts";

/** A random positive 63-bit id. Two calls return the same one with a chance of about 1 in 10^19. */
export function randomLeaseId(): LeaseId {
  const id = randomBytes(8).readBigUInt64LE() >> 1n;
  return id === 0n ? 1n : id;
}

/** A random number below 2^48, used to detect a retried grant. */
export function randomNonce(): number {
  return randomInt(2 ** 48 - 1);
}
