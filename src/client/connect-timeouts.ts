import { backgroundClock } from "../base/system/system-clock.ts";
import { nextLimitMs } from "../base/time/back-off.ts";

/** The ceiling of each limit that a client or a command sets for a new connection. */
export const SLOWEST_CONNECTION_MS = 8_000;

/** The limit for a new connection, if the last one took `tookMs`. On a fast link, it is `firstMs`. */
export function connectLimitMs(firstMs: number, tookMs: number): number {
  return nextLimitMs({ firstMs, mostMs: SLOWEST_CONNECTION_MS }, tookMs);
}

/**
 * Tells a paused member from a slow link when several members get the same question. Call `answered` for each answer.
 * The first one shows how long the others may take, and `signal` is aborted after that time.
 */
export function patience(firstMs: number): { readonly signal: AbortSignal; answered(): void } {
  const late = new AbortController();
  const startMs = backgroundClock.nowMs();
  const answered = (): void =>
    void backgroundClock.schedule(connectLimitMs(firstMs, backgroundClock.nowMs() - startMs), () => late.abort());
  return { signal: late.signal, answered };
}
