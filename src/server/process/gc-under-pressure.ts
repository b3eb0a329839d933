import { collectGarbage } from "./process-memory.ts";

/** The shortest interval between memory checks. A burst of large requests makes megabytes of garbage in this time. */
const CHECK_MS = 50;
/**
 * The most that the process is assumed to grow in `CHECK_MS`. With room for several such bursts, its memory is checked
 * less often, which saves CPU when idle.
 */
const BURST_BYTES = 80 * 1024 * 1024;
/** The checks are at most this far apart, so that the delay fits a timer on any machine. */
const MAX_CHECK_MS = 1_000;
/** Below this share of its limit, the process leaves its garbage to V8. */
const PRESSURE = 0.7;
/**
 * Above `PRESSURE`, the process may grow by this share of its limit between two garbage collections. A collection takes
 * about 20 ms.
 */
const GROWTH = 1 / 32;

/**
 * Keeps garbage from getting the process killed. Most of a member's garbage is outside the JavaScript heap, where V8
 * lets tens of megabytes pile up before it collects, regardless of the container's limit. Returns a function that stops
 * it.
 */
export function collectUnderPressure(
  processBytes: number,
  residentBytes: () => number = () => process.memoryUsage.rss(),
  collect: () => void = collectGarbage,
): () => void {
  /** The lowest memory use seen since the last garbage collection. */
  let leastBytes = Infinity;
  let timer = setTimeout(check, CHECK_MS).unref();
  function check(): void {
    let delayMs = CHECK_MS;
    try {
      delayMs = collectIfDue();
    } catch (error) {
      // On Linux, Node.js reads the memory use from a file, which fails if the process has no file descriptor left.
      if ((error as NodeJS.ErrnoException).syscall === undefined) throw error;
    }
    timer = setTimeout(check, delayMs).unref();
  }
  /** Returns the time until the next check. */
  function collectIfDue(): number {
    const bytes = residentBytes();
    leastBytes = Math.min(leastBytes, bytes);
    if (bytes >= Math.max(processBytes * PRESSURE, leastBytes + processBytes * GROWTH)) {
      collect();
      leastBytes = residentBytes();
    }
    const bursts = Math.max(1, Math.floor((processBytes * PRESSURE - bytes) / BURST_BYTES));
    return Math.min(bursts * CHECK_MS, MAX_CHECK_MS);
  }
  return () => clearTimeout(timer);
}
