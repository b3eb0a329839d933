import { randomInt } from "node:crypto";
import type { LeaseId } from "./types.ts";

/** A random positive 63-bit id. Two calls return the same one with a chance of about 1 in 10^19. */
export function randomLeaseId(): LeaseId {
  // `randomInt` draws from a cache, which makes it several times faster than `randomBytes`.
  const id = (BigInt(randomInt(2 ** 31)) << 32n) | BigInt(randomInt(2 ** 32));
  return id === 0n ? 1n : id;
}

/** A random number below 2^48, by which a retried lease grant recognizes the lease of its first attempt. */
export function randomNonce(): number {
  return randomInt(2 ** 48 - 1);
}
