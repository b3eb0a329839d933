import { SynodError } from "../base/errors/synod-error.ts";
import { type Clock, pause } from "../base/time/clock.ts";
import type { Client } from "../client/scoped-client.ts";

/** The counter that the check increments. All writers share it, so that crashed writers leave no keys behind. */
const KEY = "synod/check/counter";
/** The pauses between two writes and between two printed reports. Neither is a timeout. */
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
 * Rejects with any error that a retry cannot fix. After a lost write it goes on, and rejects only at the end. Otherwise
 * Kubernetes would restart it, and the new log would say that nothing was lost.
 */
export async function checkWrites(parts: Parts): Promise<void> {
  const { clock, signal, print } = parts;
  let loss: SynodError | undefined;
  const noteLoss = (error: unknown): number => {
    if (!(error instanceof SynodError && error.code === "SYNOD_ERR_WRITE_LOST")) throw error;
    loss = error;
    print(`${error.code}: ${error.message}`);
    return 0;
  };
  // Measure pauses only after the first write, so that waiting for a starting cluster is not reported as one.
  let count = await raisePatiently(parts, 0);
  if (count !== null) print(`writing ${KEY}`);
  let period = { fromMs: clock.nowMs(), writes: 0, longestMs: 0 };
  while (count !== null) {
    if (clock.nowMs() - period.fromMs >= REPORT_MS) {
      const verdict = loss === undefined ? "nothing lost" : `LOST EARLIER: ${loss.message}`;
      print(`writes: ${period.writes}, longest pause: ${Math.ceil(period.longestMs)} ms, ${verdict}`);
      period = { fromMs: clock.nowMs(), writes: 0, longestMs: 0 };
    }
    await pause(clock, REST_MS, signal);
    const askedMs = clock.nowMs();
    count = await raisePatiently(parts, count).catch(noteLoss);
    period.writes += 1;
    period.longestMs = Math.max(period.longestMs, clock.nowMs() - askedMs);
  }
  if (loss !== undefined) throw loss;
}

/** Keeps trying through an outage, and reports it. Resolves with null once the signal is aborted. */
async function raisePatiently(parts: Parts, acknowledged: number): Promise<number | null> {
  const { clock, signal, print } = parts;
  const fromMs = clock.nowMs();
  for (let printedMs = fromMs; !signal.aborted; await pause(clock, REST_MS, signal)) {
    try {
      return await raise(parts, acknowledged);
    } catch (error) {
      if (signal.aborted) break;
      if (!(error instanceof SynodError && (error.retryable || error.outcomeUnknown))) throw error;
      if (clock.nowMs() - printedMs < REPORT_MS) continue;
      printedMs = clock.nowMs();
      const state =
        acknowledged === 0 ? "waiting for the cluster" : `no write for ${Math.round((printedMs - fromMs) / 1_000)} s`;
      print(`${state}. ${error.code}: ${error.message}`);
    }
  }
  return null;
}

/** Increments the counter. Throws `SYNOD_ERR_WRITE_LOST` if it is below the last `acknowledged` value. */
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
