/** The clock of operations: nanoseconds since this process started. */
export const nowNs = (): number => Math.round(performance.now() * 1e6);

/** The same clock in milliseconds since 1970. Unlike `Date.now()`, it never jumps. */
export const nowMs = (): number => msOf(nowNs());
export const msOf = (ns: number): number => Math.round(performance.timeOrigin + ns / 1e6);
export const nsOf = (ms: number): number => (ms - performance.timeOrigin) * 1e6;

export function formatMs(ms: number): string {
  return Math.round(ms) < 1_000 ? `${Math.round(ms)} ms` : `${(ms / 1_000).toFixed(1)} s`;
}

/** Minutes and seconds, such as 1:05. */
export function formatElapsed(ms: number): string {
  return `${Math.floor(ms / 60_000)}:${String(Math.floor(ms / 1_000) % 60).padStart(2, "0")}`;
}
