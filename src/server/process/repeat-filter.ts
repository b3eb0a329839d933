/** How long repeats of a logged problem are suppressed. */
const QUIET_MS = 60_000;
/** The most topics that a filter remembers. It needs a bound, because a topic can contain text from a peer. */
const MAX_TOPICS = 100;

/** Rate-limits log lines about lasting problems. The returned function says whether to log `topic` now. */
export function repeatFilter(nowMs: () => number): (topic: string) => boolean {
  const loggedAtMs = new Map<string, number>();
  return (topic) => {
    for (const [old, atMs] of loggedAtMs) if (nowMs() - atMs >= QUIET_MS) loggedAtMs.delete(old);
    if (loggedAtMs.has(topic) || loggedAtMs.size >= MAX_TOPICS) return false;
    loggedAtMs.set(topic, nowMs());
    return true;
  };
}
