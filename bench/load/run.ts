import type { Caller } from "./callers.ts";
import type { LoadJob, LoadResult } from "./job.ts";
import { Latencies } from "./latencies.ts";

const MAX_SAMPLES = 4_000_000;

/** Each caller makes one call after the other, until the number of operations or the duration is reached. */
export async function runCallers(
  callers: readonly Caller[],
  { ops, durationMs }: Pick<LoadJob, "ops" | "durationMs">,
): Promise<LoadResult> {
  const latencies = new Latencies(Math.min(ops, MAX_SAMPLES));
  const startedMs = performance.now();
  const endMs = durationMs === null ? Infinity : startedMs + durationMs;
  let started = 0;
  let lastAnswerMs = startedMs;
  let pauseMs = 0;
  let failures = 0;
  let failure: string | null = null;
  const repeat = async (call: Caller): Promise<void> => {
    for (let sentMs = performance.now(); started < ops && sentMs < endMs;) {
      started += 1;
      try {
        await call();
      } catch (error) {
        failures += 1;
        failure = String(error);
      }
      const answeredMs = performance.now();
      latencies.add(answeredMs - sentMs);
      pauseMs = Math.max(pauseMs, answeredMs - lastAnswerMs);
      sentMs = lastAnswerMs = answeredMs;
    }
  };
  await Promise.all(callers.map(repeat));
  const seconds = (performance.now() - startedMs) / 1_000;
  return { ops: started, failures, failure, seconds, pauseMs, ...latencies.percentiles() };
}
