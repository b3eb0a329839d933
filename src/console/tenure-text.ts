import { timeText } from "../base/text/times.ts";
import type { Tenure } from "../store/queries.ts";
import { duration } from "./numbers.ts";

/** Since when a contender holds or waits, for `synod locks` and the console. */
export function tenureText({ joinedMs, heldSinceMs, orEarlier }: Tenure, holds: boolean, nowMs = Date.now()): string {
  const ago = (ms: number): string => `${duration(Math.max(0, nowMs - ms))} ago`;
  const sinceMs = holds ? heldSinceMs : joinedMs;
  const joined = joinedMs === undefined ? "" : `, joined ${ago(joinedMs)}`;
  if (sinceMs === undefined) return `unknown${joined}`;
  return orEarlier ? `${ago(sinceMs)} or earlier${joined}` : `${timeText(sinceMs)} (${ago(sinceMs)})`;
}
