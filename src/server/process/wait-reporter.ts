import type { Logger } from "pino";
import { systemClock } from "../../base/system/system-clock.ts";

/** The time until the first warning, and between later ones. A short wait is normal, and a long one needs reminders. */
const FIRST_WARNING_MS = 10_000;
const NEXT_WARNING_MS = 60_000;

/** Returns a function to call after each failed attempt. It logs new reasons, and warns if the wait lasts. */
export function waitReporter(log: Logger, headline = "This member waits."): (reason: string) => void {
  let last = "";
  let warnAtMs = systemClock.nowMs() + FIRST_WARNING_MS;
  return (reason) => {
    const overdue = systemClock.nowMs() >= warnAtMs;
    if (overdue) warnAtMs = systemClock.nowMs() + NEXT_WARNING_MS;
    if (overdue || reason !== last) log[overdue ? "warn" : "info"](`${headline} ${reason}`);
    last = reason;
  };
}
