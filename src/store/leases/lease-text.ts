import type { LeaseId } from "../records.ts";

export const LEASE_PATTERN = /^[0-9a-fA-F]{1,16}$/;

/** Formats a lease id for display, and for use at the end of a lock's key: its 64 bits in lower-case hexadecimal. */
export function leaseToText(id: LeaseId): string {
  return BigInt.asUintN(64, id).toString(16);
}

/** Parses the output of `leaseToText`; null for any other text. */
export function leaseFromText(text: string): LeaseId | null {
  return LEASE_PATTERN.test(text) ? BigInt.asIntN(64, BigInt(`0x${text}`)) : null;
}
