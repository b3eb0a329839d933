import { setTimeout as pause } from "node:timers/promises";
import { SynodError } from "../../base/errors/synod-error.ts";
import { backOffMs } from "../../base/time/back-off.ts";

/** The backoff between retries. It counts from the end of an attempt, so slow attempts never overlap. */
const BACK_OFF = { firstMs: 50, mostMs: 1_000 };

export interface RetryOptions {
  /** How long to keep retrying, in milliseconds. */
  readonly forMs: number;
  /** Aborting it ends the retries with `SYNOD_ERR_STOPPING`. */
  readonly signal?: AbortSignal | undefined;
  /**
   * If set, retries start only once an attempt fails with an unknown outcome. Any error before that is final. Called
   * with the first error whose outcome is unknown.
   */
  readonly onOutcomeUnknown?: (error: SynodError) => void;
}

/**
 * Retries `attempt` until it succeeds, fails permanently, or time is up. Use it only for attempts that are safe to
 * repeat.
 *
 * After the timeout it throws the last error that left the outcome unknown, if there was one: a later "nothing was
 * changed" applies only to its own attempt.
 */
export async function retry<T>(
  { forMs, signal, onOutcomeUnknown }: RetryOptions,
  attempt: () => Promise<T>,
): Promise<T> {
  const untilMs = performance.now() + forMs;
  let unknown: SynodError | null = null;
  for (let failures = 1; ; failures++) {
    try {
      return await attempt();
    } catch (error) {
      if (signal?.aborted === true)
        throw new SynodError("SYNOD_ERR_STOPPING", "The call was cancelled because the process is shutting down.");
      if (!isTransient(error)) throw error;
      if (mayHaveTakenEffect(error)) {
        if (unknown === null) onOutcomeUnknown?.(error);
        unknown = error;
      }
      const unknownOnly = onOutcomeUnknown !== undefined;
      if (performance.now() >= untilMs || (unknownOnly && unknown === null)) throw unknown ?? error;
      await pause(backOffMs(BACK_OFF, failures, Math.random()));
    }
  }
}

function mayHaveTakenEffect({ kind }: SynodError): boolean {
  return kind.retryable && kind.outcomeUnknown;
}

/**
 * Whether to retry after this error. `SYNOD_ERR_LEARNER_LAGS` is not retried, because the caller that added the learner
 * polls its progress instead.
 */
function isTransient(error: unknown): error is SynodError {
  if (!(error instanceof SynodError) || error.code === "SYNOD_ERR_LEARNER_LAGS") return false;
  return error.kind.retryable || error.kind.outcomeUnknown;
}
