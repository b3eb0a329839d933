import { SynodError } from "../errors/synod-error.ts";
import type { LeaseId } from "./types.ts";

export { MAX_TTL_MS, MIN_TTL_MS } from "../state/commands.ts";
export { MAX_VALUE_BYTES } from "../state/limits.ts";

/**
 * Returns `value` if it is an integer from 0 to 2^53 - 1. Otherwise throws `SYNOD_ERR_BAD_REQUEST` with `name` in the
 * message. Untyped JavaScript can pass anything, and a request that cannot be encoded must not fail other requests.
 */
export function checkInteger(value: number, name: string): number {
  if (Number.isSafeInteger(value) && value >= 0) return value;
  throw new SynodError("SYNOD_ERR_BAD_REQUEST", `${name} must be an integer, 0 or more.`);
}

/** Returns `id` if it is a valid lease id. Otherwise throws `SYNOD_ERR_BAD_REQUEST`. */
export function checkLease(id: LeaseId): LeaseId {
  if (typeof id === "bigint" && BigInt.asIntN(64, id) === id) return id;
  throw new SynodError(
    "SYNOD_ERR_BAD_REQUEST",
    "The id of a lease must be a 64-bit bigint, as returned by grantLease.",
  );
}
