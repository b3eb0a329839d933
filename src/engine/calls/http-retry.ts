import { setTimeout as pause } from "node:timers/promises";
import { DEFAULT_CALL_TIMEOUT_MS, WARN_AFTER_MS } from "../../base/defaults.ts";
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
   * If set, retries start only once an attempt fails with an unknown outcome. Any error before that is final, except
   * that an unreachable address gets the default timeout of a call. Called with the first unknown outcome.
   */
  readonly onOutcomeUnknown?: (error: SynodError) => void;
  /** Called with each error that is retried, once the wait is long enough for a warning. */
  readonly onRetry?: (error: SynodError) => void;
}

/**
 * Retries `attempt` until it succeeds, fails permanently, or time is up. Use it only for attempts that are safe to
 * repeat.
 *
 * After the timeout it throws the last error that left the outcome unknown, if there was one: a later "nothing was
 * changed" applies only to its own attempt.
 */
export async function retry<T>(
  { forMs, signal, onOutcomeUnknown, onRetry }: RetryOptions,
  attempt: () => Promise<T>,
): Promise<T> {
  const startMs = performance.now();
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
      const certainMs = error.code === "SYNOD_ERR_UNREACHABLE" ? DEFAULT_CALL_TIMEOUT_MS : 0;
      const limitMs = onOutcomeUnknown !== undefined && unknown === null ? certainMs : forMs;
      const waitedMs = performance.now() - startMs;
      if (waitedMs >= limitMs) throw unknown ?? error;
      if (waitedMs >= WARN_AFTER_MS) onRetry?.(error);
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
