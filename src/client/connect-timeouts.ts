import { backgroundClock } from "../base/system/system-clock.ts";
import { nextLimitMs } from "../base/time/back-off.ts";

/** The longest timeout that a client or a CLI command uses for opening a connection. */
export const SLOWEST_CONNECTION_MS = 8_000;

/** The timeout for a new connection, if the last one took `tookMs`. On a fast link, it is `firstMs`. */
export function connectLimitMs(firstMs: number, tookMs: number): number {
  return nextLimitMs({ firstMs, mostMs: SLOWEST_CONNECTION_MS }, tookMs);
}

/**
 * A timeout for a request that goes to several members at once, which adapts to slow links. Call `answered` for each
 * response. The time of the first one sets how long the others may take, and `signal` is aborted after that.
 */
export function patience(firstMs: number): { readonly signal: AbortSignal; answered(): void } {
  const late = new AbortController();
  const startMs = backgroundClock.nowMs();
  const answered = (): void =>
    void backgroundClock.schedule(connectLimitMs(firstMs, backgroundClock.nowMs() - startMs), () => late.abort());
  return { signal: late.signal, answered };
}
