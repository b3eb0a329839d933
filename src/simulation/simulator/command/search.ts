import { LAST_SEED, type PlanOverrides } from "../plan.ts";
import { SeedThread, usualLimitMs } from "./seed-thread.ts";
import { Tally } from "./tally.ts";
import type { SearchFailure, SeedAnswer } from "./thread.ts";

export interface SearchOptions {
  readonly from: number;
  /** How many seeds to run, and for how long. */
  readonly seeds: number;
  readonly untilMs: number;
  readonly jobs: number;
  readonly overrides: PlanOverrides;
  /** Maximum real time per seed. Default: see `usualLimitMs`. */
  readonly limitMs?: number;
  readonly nowMs: () => number;
  /** Collects the reports while the search runs. */
  readonly tally?: Tally;
}

export interface SearchResult {
  readonly tally: Tally;
  /** The lowest failing seed among those that were run. */
  readonly failure: SearchFailure | null;
}

/** Runs seeds in several threads until one fails, or until the number of seeds or the time is used up. */
export async function search(options: SearchOptions): Promise<SearchResult> {
  const { from, seeds, untilMs, tally = new Tally() } = options;
  let failure: SearchFailure | null = null;
  let next = from;
  const nextSeed = (): number | null => {
    const hasTime = options.nowMs() < untilMs;
    return failure === null && next < from + seeds && next <= LAST_SEED && hasTime ? next++ : null;
  };
  const take = (answer: SeedAnswer): void => {
    if (answer.type === "failed") failure = failure === null || answer.seed < failure.seed ? answer : failure;
    else tally.add(answer.report);
  };
  await Promise.all(Array.from({ length: options.jobs }, () => runThread(options, nextSeed, take)));
  return { tally, failure };
}

async function runThread(
  { overrides, limitMs = usualLimitMs(overrides) }: SearchOptions,
  nextSeed: () => number | null,
  take: (answer: SeedAnswer) => void,
): Promise<void> {
  const thread = new SeedThread({ limitMs });
  for (let seed = nextSeed(); seed !== null; seed = nextSeed()) take(await thread.run(seed, overrides));
  const last = await thread.stop();
  if (last !== null) take(last);
}
