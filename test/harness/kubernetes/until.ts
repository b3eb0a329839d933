import { setTimeout as pause } from "node:timers/promises";

/** Polling interval in milliseconds, for things that cannot be watched. */
const ASK_EVERY_MS = 200;

/** Something did not happen in time. */
export class BoundError extends Error {
  override name = "BoundError";
}

/**
 * Polls `check`, which resolves with what is still missing, or with null. Resolves with the time this took in
 * milliseconds. After `boundMs` it rejects with a `BoundError` that has the last answer. An error of `check` counts as
 * missing, since a component may be down for a while.
 */
export async function until(what: string, boundMs: number, check: () => Promise<string | null>): Promise<number> {
  const beginMs = performance.now();
  for (;;) {
    const missing = await check().catch((error: Error) => error.message);
    const tookMs = performance.now() - beginMs;
    if (missing === null) return tookMs;
    if (tookMs > boundMs) throw new BoundError(`${what}: not within ${boundMs} ms: ${missing}`);
    await pause(ASK_EVERY_MS);
  }
}
