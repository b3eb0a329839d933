import { LIMITS } from "../../base/limits.ts";

/** The weight of the most expensive command. The unit is the time to scan one entry of an ordered table. */
export const FULL_WEIGHT = LIMITS.scannedKeys.value;
/**
 * The least weight (estimated cost) of a command that is cheap now, but may cost up to `FULL_WEIGHT` by the time it is
 * applied. It keeps the number of such commands in flight small.
 */
export const LIGHT_WEIGHT = Math.floor(FULL_WEIGHT / 64);

/** Storing or sending this many bytes weighs one unit. */
export const BYTES_PER_WEIGHT = 64;
/**
 * Below this size, a command's bytes add nothing to its weight (estimated cost), so the leader paces it like an
 * ordinary write.
 */
const FREE_BYTES = 64 * 1024;

/** The weight that a command has because of its size: members must store its bytes before a later write can commit. */
export function weightOfSize(bytes: number): number {
  return bytes < FREE_BYTES ? 0 : Math.floor(bytes / BYTES_PER_WEIGHT);
}
