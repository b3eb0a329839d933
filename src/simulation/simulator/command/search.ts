import { LAST_SEED, type PlanOverrides } from "../plan.ts";
import { SeedThread, usualLimitMs } from "./seed-thread.ts";
import { Tally } from "./tally.ts";
import type { SearchFailure, SeedAnswer, ThreadTime } from "./thread.ts";
import type { TimeByPart } from "./time-profile.ts";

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
  readonly time: TimeByPart;
  /** Processor time of all threads, in milliseconds. */
  readonly cpuMs: number;
}

/** Runs seeds in several threads until one fails, or until the number of seeds or the time is used up. */
export async function search(options: SearchOptions): Promise<SearchResult> {
  const { from, seeds, untilMs, tally = new Tally() } = options;
  const time = new Map<string, number>();
  let failure: SearchFailure | null = null;
  let cpuMs = 0;
  let next = from;
  const nextSeed = (): number | null => {
    const hasTime = options.nowMs() < untilMs;
    return failure === null && next < from + seeds && next <= LAST_SEED && hasTime ? next++ : null;
  };
  const take = (answer: SeedAnswer | ThreadTime): void => {
    if (answer.type === "time") {
      cpuMs += answer.cpuMs;
      for (const [part, us] of answer.time) time.set(part, (time.get(part) ?? 0) + us);
    } else if (answer.type === "failed") failure = failure === null || answer.seed < failure.seed ? answer : failure;
    else tally.add(answer.report);
  };
  await Promise.all(Array.from({ length: options.jobs }, () => runThread(options, nextSeed, take)));
  return { tally, failure, time, cpuMs };
}

async function runThread(
  { overrides, limitMs = usualLimitMs(overrides) }: SearchOptions,
  nextSeed: () => number | null,
  take: (answer: SeedAnswer | ThreadTime) => void,
): Promise<void> {
  const thread = new SeedThread({ limitMs });
  for (let seed = nextSeed(); seed !== null; seed = nextSeed()) take(await thread.run(seed, overrides));
  const last = await thread.stop();
  if (last !== null) take(last);
}
