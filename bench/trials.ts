import type { System } from "./systems/system.ts";
import type { TRIALS } from "./workloads.ts";

const LOCK_MS = 5_000;
const MAX_LAG_MS = 1_000;
/** The search for the highest rate starts here, and ends once it is known to this precision. */
const FIRST_RATE = 2_000;
const PRECISION = 1.1;
const SEARCH_SECONDS = 2;

/** Runs a trial once and returns its result in the trial's unit. `scale` shortens it. */
export const RUN_TRIAL: Readonly<
  Record<(typeof TRIALS)[number]["id"], (system: System, scale: number) => Promise<number>>
> = {
  "watch-latency": async (system, scale) => {
    const load = { prefixes: 1, watchersOfEach: 1_000, putsPerSecond: 100, puts: Math.ceil(300 * scale) };
    return (await system.watch(load)).p99Ms;
  },
  "watch-rate": (system, scale) => highestRate(system, SEARCH_SECONDS * scale),
  "lock-shared": (system, scale) => system.lock({ locks: 1, contenders: 50, durationMs: LOCK_MS * scale }),
  "lock-http": (system, scale) => system.lockOverHttp({ locks: 1, contenders: 50, durationMs: LOCK_MS * scale }),
  "lock-own": (system, scale) => system.lock({ locks: 50, contenders: 50, durationMs: LOCK_MS * scale }),
};

/** The highest rate of writes at which every watcher hears of each within a second. */
async function highestRate(system: System, seconds: number): Promise<number> {
  let kept = 0;
  let missed = Infinity;
  let rate = FIRST_RATE;
  while (missed / kept > PRECISION) {
    const puts = Math.ceil(rate * seconds);
    const { maxMs } = await system.watch({ prefixes: 100, watchersOfEach: 10, putsPerSecond: rate, puts });
    if (maxMs < MAX_LAG_MS) kept = rate;
    else missed = rate;
    rate = missed === Infinity ? rate * 2 : kept === 0 ? rate / 2 : Math.sqrt(kept * missed);
  }
  return kept;
}
