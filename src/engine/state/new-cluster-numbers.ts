/** An upper bound on the revisions or session ids that a cluster can issue while one member is down for months. */
const NUMBERS_OF_A_LOST_CLUSTER = 10 ** 12;

/**
 * An upper bound on the revisions or session ids that a cluster issues per millisecond. At this rate, safe integers
 * last for two centuries.
 */
const NUMBERS_PER_MS = 1_000;

/**
 * The number from which revisions or session ids continue after a restore or a recovery. `last` is the number in the
 * saved state, and `nowMs` is in milliseconds since 1970.
 *
 * The state knows neither what the lost cluster did later, nor how often it was restored before. So the number comes
 * from the clock. A cluster's counters always grow more slowly than this clock-based number, so a later restore starts
 * above all earlier ones. Adding a margin would put a cluster ahead of the clock and break that guarantee.
 */
export function continueAfter(last: number, nowMs: number): number {
  const byClock = nowMs * NUMBERS_PER_MS;
  if (byClock > Math.max(last, 2 * NUMBERS_OF_A_LOST_CLUSTER)) return byClock;
  // Either this clock is behind, or the clock at an earlier restore was ahead. The modulo term still gives two restores
  // different starting numbers.
  return last + NUMBERS_OF_A_LOST_CLUSTER + (byClock % NUMBERS_OF_A_LOST_CLUSTER);
}
