import { collectGarbage } from "./process-memory.ts";

const CHECK_MS = 250;
/** Above this share of the memory that the process may use, garbage is collected at once. */
const PRESSURE = 0.85;
/** At most this often, because a collection blocks the process for about 20 ms. */
const PAUSE_MS = 2_000;

/**
 * Keeps garbage from getting the process killed. Most of what a member drops lies outside of the JavaScript heap, where
 * V8 lets tens of megabytes pile up before it collects, regardless of the container's limit. Returns a function that
 * stops it.
 */
export function collectUnderPressure(processBytes: number): () => void {
  let notBeforeMs = 0;
  const timer = setInterval(() => {
    if (performance.now() < notBeforeMs || process.memoryUsage.rss() < processBytes * PRESSURE) return;
    collectGarbage();
    notBeforeMs = performance.now() + PAUSE_MS;
  }, CHECK_MS).unref();
  return () => clearInterval(timer);
}
