import { SynodError } from "../base/errors/synod-error.ts";
import { type Clock, pause } from "../base/time/clock.ts";
import { backOffMs } from "../base/time/back-off.ts";
import { isDenial } from "./open-socket.ts";
import { orAborted } from "../base/time/abort-signals.ts";

/** The pause after a call has failed. */
const BACK_OFF = { firstMs: 50, mostMs: 1_000 };

export interface RetryOptions {
  readonly clock: Clock;
  /** Ends the retries. The call in progress is not canceled. */
  readonly signal: AbortSignal;
  /** Whether to wait out denials of access too, because a missing rule may come back. */
  readonly despiteDenials?: boolean;
  /** The longest pause between two attempts. */
  readonly mostMs?: number;
  /** Called with each error that is retried. */
  readonly onRetry?: ((error: SynodError) => void) | undefined;
}

/**
 * Retries a call until it succeeds, waiting out any cluster outage. Use it only for calls that are safe to repeat.
 * Rejects with the signal's reason, or with an error that a retry cannot fix.
 */
export async function untilSuccess<T>(options: RetryOptions, call: () => Promise<T>): Promise<T> {
  const { clock, signal, onRetry, despiteDenials = false, mostMs = BACK_OFF.mostMs } = options;
  for (let failures = 0; ; failures++) {
    signal.throwIfAborted();
    try {
      return await orAborted(call(), signal);
    } catch (error) {
      signal.throwIfAborted();
      if (!mayPass(error) && !(despiteDenials && isDenial(error))) throw error;
      if (!startsOver(error)) onRetry?.(error);
      await pause(clock, Math.min(mostMs, backOffMs(BACK_OFF, failures + 1, clock.random())), signal);
    }
  }
}

/**
 * Whether the error means that known revisions are unusable, so the caller must reread the state, without a warning.
 */
export function startsOver({ code }: SynodError): boolean {
  return code === "SYNOD_ERR_COMPACTED" || code === "SYNOD_ERR_OTHER_CLUSTER";
}

/** Whether a retry may fix the error. That includes `SYNOD_ERR_FENCED`, because another member may serve the call. */
export function mayPass(error: unknown): error is SynodError {
  if (!(error instanceof SynodError)) return false;
  return error.kind.retryable || error.kind.outcomeUnknown || error.code === "SYNOD_ERR_FENCED" || startsOver(error);
}
