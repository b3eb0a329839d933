import { limitError } from "../base/limit-errors.ts";
import { DEFAULT_REPLICA_TIMEOUT_MS } from "../base/defaults.ts";
import { LIMITS } from "../base/limits.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import { onAbort } from "../base/time/abort-signals.ts";
import { backOffMs } from "../base/time/back-off.ts";
import type { Cancel, Clock } from "../base/time/clock.ts";
import type { WaitOptions } from "./options.ts";

const BACK_OFF = { firstMs: 4, mostMs: 250 };
/** Retryable errors that are not retried here, because they last until an operator acts. */
const LASTING = new Set(["SYNOD_ERR_NO_SPACE", "SYNOD_ERR_LEFT"]);

/** One call, from its first attempt to its end. Once the call has ended, its methods do nothing. */
export interface Call {
  readonly isOpen: boolean;
  /** Whether an attempt may have been executed. If so, a failure of the call is reported as an unknown outcome. */
  mayHaveRun: boolean;
  /** Runs once, however the call ends. */
  onEnd?(): void;
  /** Ends the call with what `produce` returns or throws. */
  settle(produce: () => unknown): void;
  /** Makes another attempt soon, unless the error is final. */
  retry(error: SynodError): void;
  fail(reason: unknown): void;
}

/** Repeats the attempts of calls, until they succeed, time out, or are aborted. */
export class Retrier {
  readonly #clock: Clock;
  readonly #open = new Set<Call>();
  #bytes = 0;
  #refusal: SynodError | null = null;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Calls `attempt` until the call ends. `bytes` is the call's memory, which counts toward a limit for all calls. */
  run<T>(
    { timeoutMs = DEFAULT_REPLICA_TIMEOUT_MS, signal }: WaitOptions,
    bytes: number,
    attempt: (call: Call) => void,
  ): Promise<T> {
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      if (this.#refusal !== null) throw this.#refusal;
      if (this.#open.size >= LIMITS.replicaCalls.value) throw limitError("replicaCalls");
      if (this.#bytes + bytes > LIMITS.replicaCallBytes.value) throw limitError("replicaCallBytes");
      let [failures, last] = [0, undefined as SynodError | undefined];
      let stopPause: Cancel | undefined;
      const expire = (): void => call.fail(last ?? new SynodError("SYNOD_ERR_TIMEOUT"));
      const stopTimer = timeoutMs === Infinity ? null : this.#clock.schedule(timeoutMs, expire);
      const stopListening = signal && onAbort(signal, () => call.fail(signal.reason));
      const call: Call & { isOpen: boolean } = {
        isOpen: true,
        mayHaveRun: false,
        settle: (produce) => {
          if (!this.#open.delete(call)) return;
          call.isOpen = false;
          this.#bytes -= bytes;
          stopTimer?.();
          stopPause?.();
          stopListening?.();
          try {
            resolve(produce() as T);
          } catch (error) {
            reject(error);
          }
          call.onEnd?.();
        },
        retry: (error) => {
          if (!error.outcomeUnknown) last = error;
          const isFinal = !(error.retryable || error.outcomeUnknown) || LASTING.has(error.code);
          if (isFinal || !call.isOpen) return call.fail(error);
          stopPause = this.#clock.schedule(backOffMs(BACK_OFF, ++failures, this.#clock.random()), () => attempt(call));
        },
        fail: (cause) =>
          call.settle(() => {
            throw call.mayHaveRun ? Object.assign(new SynodError("SYNOD_ERR_OUTCOME_UNKNOWN"), { cause }) : cause;
          }),
      };
      this.#open.add(call);
      this.#bytes += bytes;
      attempt(call);
    });
  }

  /** Refuses new calls. The open ones continue. */
  refuse(error: SynodError): void {
    this.#refusal ??= error;
  }

  /** Fails all open calls, newest first. Failing an older one first would make room for a waiting one to be sent. */
  close(error: SynodError): void {
    this.refuse(error);
    for (const call of [...this.#open].reverse()) call.fail(error);
  }
}
