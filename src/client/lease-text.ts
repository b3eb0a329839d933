import type { LeaseId } from "./types.ts";

const HEX = /^[0-9a-f]{1,16}$/i;

/** A lease id as people see it, and as it appears at the end of a lock's key: its 64 bits in lower-case hexadecimal. */
export function leaseToText(id: LeaseId): string {
  return BigInt.asUintN(64, id).toString(16);
}

/** The idempotency key of a grant for which the caller gave none. `nonce` is that of the grant. */
export function grantKey(id: LeaseId, nonce: number): string {
  return `lease ${leaseToText(id)} ${nonce}`;
}

/** Parses the output of `leaseToText`; null for any other text. */
export function leaseFromText(text: string): LeaseId | null {
  return HEX.test(text) ? BigInt.asIntN(64, BigInt(`0x${text}`)) : null;
}
