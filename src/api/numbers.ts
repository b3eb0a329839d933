import { atLimit } from "../base/limit-reached.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import { described, integer, integerFrom, matching } from "../base/input/checks.ts";
import { MAX_TTL_MS, MIN_TTL_MS } from "../base/limits.ts";
import type { LeaseId } from "./types.ts";
import { MAX_HOLDERS } from "../store/locks/recipe-names.ts";

export { MAX_VALUE_BYTES } from "../store/limits.ts";

export const leaseId = matching<LeaseId>(
  "the id of a lease: a 64-bit bigint, as grantLease returns it",
  (id) => typeof id === "bigint" && BigInt.asIntN(64, id) === id,
);

/** How many may hold a semaphore at once. It is bounded because a call that does not wait reads that many keys. */
export const holderLimit = integerFrom(1, MAX_HOLDERS);

/** Throws `SYNOD_ERR_TTL` for a number that cannot be a TTL. The cluster checks the lower bound. */
export const ttl = described({ type: "integer", minimum: MIN_TTL_MS, maximum: MAX_TTL_MS }, (value, path) => {
  if (typeof value === "number" && !Number.isInteger(value))
    throw new SynodError("SYNOD_ERR_TTL", `The TTL must be a whole number of milliseconds, but is ${value}.`);
  if (typeof value === "number" && !(value >= 0 && value <= MAX_TTL_MS))
    throw atLimit("ttlMs", new SynodError("SYNOD_ERR_TTL"));
  return integer(value, path);
});
