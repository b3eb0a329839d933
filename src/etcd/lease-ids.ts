import { randomInt } from "node:crypto";
import { randomLeaseId } from "../api/random-ids.ts";
import type { LeaseId } from "../store/records.ts";

const MAX_ID = 2n ** 63n - 1n;
const MAX_STEP = 2 ** 32;

let last = randomLeaseId();

/** Ids ascend, so that leases with the same expiry are listed oldest first. Random steps make them hard to guess. */
export function nextLeaseId(): LeaseId {
  last += BigInt(randomInt(1, MAX_STEP));
  if (last > MAX_ID) last = randomLeaseId();
  return last;
}
