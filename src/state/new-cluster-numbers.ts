/** More revisions, or sessions, than a cluster can hand out while one of its members is down for months. */
const NUMBERS_OF_A_LOST_CLUSTER = 10 ** 12;

/** More than a cluster hands out in a millisecond. Two centuries of them fit into a safe integer. */
const NUMBERS_PER_MS = 1_000;

/**
 * Where revisions or session ids continue after a restore or a recovery. `last` is the number in the saved state, and
 * `nowMs` is in milliseconds since 1970.
 *
 * The state knows neither what the lost cluster did later, nor how often it was restored before. So the number comes
 * from the clock. Every cluster counts more slowly than the clock, so a later restore starts above all earlier ones.
 * Adding a margin would put a cluster ahead of the clock, and break that.
 */
export function continueAfter(last: number, nowMs: number): number {
  const byClock = nowMs * NUMBERS_PER_MS;
  if (byClock > Math.max(last, 2 * NUMBERS_OF_A_LOST_CLUSTER)) return byClock;
  // This clock is behind, or an earlier one was ahead. The remainder still keeps two restores apart.
  return last + NUMBERS_OF_A_LOST_CLUSTER + (byClock % NUMBERS_OF_A_LOST_CLUSTER);
}
