import { LIMITS } from "../../base/limits.ts";

/** The weight of the most expensive command. The unit is the time to scan one entry of an ordered table. */
export const FULL_WEIGHT = LIMITS.scannedKeys.value;
/**
 * The least weight of a command whose cost can grow to the full weight before it is applied. Only a few of them may be
 * in flight at once.
 */
export const LIGHT_WEIGHT = Math.floor(FULL_WEIGHT / 64);

/** Storing or sending this many bytes weighs one unit. */
export const BYTES_PER_WEIGHT = 64;
/** A command below this size gets no weight for its size, so it is paced like an ordinary write. */
const FREE_BYTES = 64 * 1024;

/** The weight that a command has because of its size: members must store its bytes before a later write can commit. */
export function weightOfSize(bytes: number): number {
  return bytes < FREE_BYTES ? 0 : Math.floor(bytes / BYTES_PER_WEIGHT);
}
