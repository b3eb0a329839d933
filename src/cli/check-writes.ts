import { SynodError } from "../base/errors/synod-error.ts";
import { type Clock, pause } from "../base/time/clock.ts";
import type { Client } from "../client/scoped-client.ts";

/** All writers count in one key, so not even a writer that crashes makes the data grow. */
const KEY = "synod/check/counter";
/** These two set the pace, and wait for nothing. */
const REST_MS = 100;
const REPORT_MS = 5_000;

interface Parts {
  readonly client: Pick<Client<string>, "update">;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly print: (line: string) => void;
}

/**
 * Raises a counter until `signal` is aborted, and prints the longest pause every few seconds. It waits out any outage.
 * Rejects with SYNOD_ERR_WRITE_LOST if the counter goes back, and with any error that a retry cannot mend.
 */
export async function checkWrites(parts: Parts): Promise<void> {
  const { clock, signal, print } = parts;
  let acknowledged = 0;
  let period = { fromMs: clock.nowMs(), writes: 0, longestMs: 0 };
  while (!signal.aborted) {
    const askedMs = clock.nowMs();
    const count = await untilAnswered(parts, () => raise(parts, acknowledged));
    if (count === null) return;
    acknowledged = count;
    period.writes += 1;
    period.longestMs = Math.max(period.longestMs, clock.nowMs() - askedMs);
    if (clock.nowMs() - period.fromMs >= REPORT_MS) {
      print(`writes: ${period.writes}, longest pause: ${Math.ceil(period.longestMs)} ms, nothing lost`);
      period = { fromMs: clock.nowMs(), writes: 0, longestMs: 0 };
    }
    await pause(clock, REST_MS, signal);
  }
}

/** Repeats `write` through an outage, and reports that. Resolves with null if the signal ends it. */
async function untilAnswered({ clock, signal, print }: Parts, write: () => Promise<number>): Promise<number | null> {
  const fromMs = clock.nowMs();
  for (let printedMs = fromMs; !signal.aborted; await pause(clock, REST_MS, signal)) {
    try {
      return await write();
    } catch (error) {
      if (signal.aborted) break;
      if (!(error instanceof SynodError && (error.retryable || error.outcomeUnknown))) throw error;
      if (clock.nowMs() - printedMs < REPORT_MS) continue;
      printedMs = clock.nowMs();
      print(`no write for ${Math.round((printedMs - fromMs) / 1_000)} s. ${error.code}: ${error.message}`);
    }
  }
  return null;
}

/** Each write builds on the one before it. So if the last acknowledged one is there, all are. */
async function raise({ client, signal }: Parts, acknowledged: number): Promise<number> {
  const next = (found = "0"): string => {
    const count = /^\d{1,15}$/.test(found) ? Number(found) : 0;
    if (count >= acknowledged) return String(count + 1);
    throw new SynodError(
      "SYNOD_ERR_WRITE_LOST",
      `${KEY} went back from ${acknowledged} to ${count}. Unless somebody changed that key or replaced the cluster, an acknowledged write was lost.`,
    );
  };
  return Number((await client.update(KEY, next, { signal })).value);
}
