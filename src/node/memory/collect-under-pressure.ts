import { collectGarbage } from "./process-memory.ts";

const CHECK_MS = 250;
/** Garbage is collected immediately once the process uses more than this fraction of its memory limit. */
const PRESSURE = 0.85;
/** The minimum time between collections, because each one blocks the process for about 20 ms. */
const PAUSE_MS = 2_000;

/**
 * Keeps garbage from getting the process killed. Most of a member's garbage is outside the JavaScript heap, where V8
 * lets tens of megabytes pile up before it collects, regardless of the container's limit. Returns a function that stops
 * it.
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
