import { measureStops } from "./stops.ts";
import { measureTurns } from "./turns.ts";

/** Prints each time beside its limit. Resolves with whether all limits were kept. */
export async function checkTimeLimits(say: (line: string) => void): Promise<boolean> {
  let kept = true;
  for (const measure of [measureStops, measureTurns]) {
    for await (const { what, ms, limitMs } of measure()) {
      kept &&= ms < limitMs;
      say(`${ms < limitMs ? "ok  " : "SLOW"} ${`${Math.round(ms)} of ${limitMs} ms`.padStart(16)}  ${what}`);
    }
  }
  return kept;
}
