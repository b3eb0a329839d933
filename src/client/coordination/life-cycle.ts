import { SynodError } from "../../base/errors/synod-error.ts";
import { EitherSignal } from "../../base/time/abort-signals.ts";
import type { LifeCycleTracker } from "./life-cycle-tracker.ts";

/**
 * The state of a lock, a leadership, a tick or a registration.
 *
 * - `waiting`: this process does not have it yet.
 * - `holding`: this process has it.
 * - `draining`: its signal or `close()` has asked it to end. This process keeps it until its function has returned.
 * - `lost`: another process may have it.
 * - `released`: it is over, and its function has returned.
 */
export type HoldState = "waiting" | "holding" | "draining" | "lost" | "released";

/** The allowed state transitions. Only a registration goes from `lost` back to `holding`; a lock starts afresh. */
const NEXT: Readonly<Record<HoldState, readonly HoldState[]>> = {
  waiting: ["holding", "released"],
  holding: ["draining", "lost", "released"],
  draining: ["lost", "released"],
  lost: ["holding", "released"],
  released: [],
};

/** The state machine of everything that a client holds. The client's `close` waits until it is released. */
export class LifeCycle {
  /** The name of the lock or the registered key, with its namespace. */
  readonly name: string;
  /** Once aborted, it ends the wait for the lock or, if the lock is held, asks its function to finish. */
  readonly stop: EitherSignal;
  readonly #lifeCycles: LifeCycleTracker;
  readonly #forget: () => void;
  #state: HoldState = "waiting";

  constructor(lifeCycles: LifeCycleTracker, name: string, stops: readonly (AbortSignal | undefined)[]) {
    this.name = name;
    this.stop = new EitherSignal(...stops);
    this.#lifeCycles = lifeCycles;
    this.#forget = lifeCycles.begin();
  }

  get state(): HoldState {
    // Check the stop signal here and not in a listener, because the application's own abort listeners could run first
    // and read `state`.
    if (this.stop.signal.aborted) this.#enter("draining");
    return this.#state;
  }

  hold(unless = this.stop.signal): void {
    if (!unless.aborted) this.#enter("holding");
  }

  /** Reports a loss, unless nothing was held. Returns the error that describes it. */
  lose({ code, message }: Pick<SynodError, "code" | "message">): SynodError {
    const loss = new SynodError(code, `This process has lost ${JSON.stringify(this.name)}. ${message}`);
    if (this.#enter("lost")) this.warn(code, loss.message);
    return loss;
  }

  release(): void {
    this.#enter("released");
    this.stop.end();
    this.#forget();
  }

  warn(code: SynodError["code"], message: string, more: { readonly cause?: unknown } = {}): void {
    this.#lifeCycles.warn(this.name, code, message, more);
  }

  #enter(state: HoldState): boolean {
    if (!NEXT[this.#state].includes(state)) return false;
    this.#state = state;
    return true;
  }
}
