import type { LeaseId } from "./types.ts";

const HEX = /^[0-9a-f]{1,16}$/i;

/** Formats a lease id for display, and for use at the end of a lock's key: its 64 bits in lower-case hexadecimal. */
export function leaseToText(id: LeaseId): string {
  return BigInt.asUintN(64, id).toString(16);
}

/** The default idempotency key for a lease grant, used if the caller gave none. `nonce` is the grant's nonce. */
export function grantKey(id: LeaseId, nonce: number): string {
  return `lease ${leaseToText(id)} ${nonce}`;
}

/** Parses the output of `leaseToText`; null for any other text. */
export function leaseFromText(text: string): LeaseId | null {
  return HEX.test(text) ? BigInt.asIntN(64, BigInt(`0x${text}`)) : null;
}
