import { setTimeout as pause } from "node:timers/promises";

/** The shortest pause between scrapes. One takes about 2 ms, so they use at most a few percent of the member's time. */
const GAP_MS = 50;

/**
 * Limits how often `scrape` runs. Anybody may ask for metrics, and a scrape for each request would let a burst of them
 * block the member until it loses its peers. Requests that wait together share one scrape. That scrape starts after the
 * last of them arrived, so nobody gets stale numbers.
 */
export function shareScrapes<T>(scrape: () => Promise<T>): () => Promise<T> {
  let next: Promise<T> | null = null;
  let lastMs = -Infinity;
  const run = async (): Promise<T> => {
    await pause(Math.max(0, lastMs + GAP_MS - performance.now()));
    next = null;
    lastMs = performance.now();
    return scrape();
  };
  return () => (next ??= run());
}
