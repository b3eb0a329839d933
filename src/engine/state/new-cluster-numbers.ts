/** An upper bound on the revisions or session ids that a cluster can issue while one member is down for months. */
const NUMBERS_OF_A_LOST_CLUSTER = 10 ** 12;

/**
 * We assume that a cluster issues fewer than 100,000 revisions or session ids a second, on average since it began. At
 * this rate, the numbers stay below 10^14 until September 2056. Lua's cjson rounds a number with more digits.
 */
const NUMBERS_PER_MS = 100;
/**
 * The start of 2025, from which `continueAfter` counts time to choose a restored cluster's first revision. Never raise
 * it: a new restore could then start with lower revisions than an earlier one.
 */
const EPOCH_MS = 1_735_689_600_000;

/**
 * The number from which revisions or session ids continue after a restore or a recovery. `last` is the number in the
 * saved state, and `nowMs` is in milliseconds since 1970.
 *
 * The state knows neither what the lost cluster did later, nor how often it was restored before. So the number comes
 * from the clock. A cluster's counters grow more slowly than this clock-based number, so a later restore starts above
 * all earlier ones. Adding a margin would put a cluster ahead of the clock and break that guarantee.
 */
export function continueAfter(last: number, nowMs: number): number {
  const byClock = (nowMs - EPOCH_MS) * NUMBERS_PER_MS;
  if (byClock > Math.max(last, 2 * NUMBERS_OF_A_LOST_CLUSTER)) return byClock;
  // The clock's number is too low: this clock is behind, an earlier restore's was ahead, or the revisions were
  // imported. Jump far above `last` instead, even beyond 14 digits, because revisions serve as fencing tokens and must
  // grow. The modulo term gives two restores of the same state different starting numbers.
  return last + NUMBERS_OF_A_LOST_CLUSTER + ((nowMs * NUMBERS_PER_MS) % NUMBERS_OF_A_LOST_CLUSTER);
}
