import { SynodError } from "../../base/errors/synod-error.ts";
import type { Cancel, Clock } from "../../base/time/clock.ts";
import { onAbort, untilAborted } from "../../base/time/abort-signals.ts";

/** A drain that takes this long gets a warning, well before Kubernetes kills the pod (after 30 s by default). */
export const SLOW_DRAIN_MS = 10_000;
/** The longest interval between repeats of a warning, such as that a function under a lock is still running. */
const REMIND_MS = 60_000;

/** The parts of a `LockedTask` that the rest of a client uses. */
export interface Holder {
  readonly name: string;
  readonly isLeading: boolean;
  /** Whether another contender waits for this holder's lock. Never rejects. */
  blocksOthers(): Promise<boolean>;
}

/**
 * Tracks the locks and registrations that one client holds or waits for, so that `close` can drain and release them.
 */
export class LifeCycleTracker {
  readonly #warn: (error: SynodError) => void;
  readonly #clock: Clock;
  readonly #unreleased = new Set<Promise<void>>();
  /** By name. No set is empty. */
  readonly #running = new Map<string, Set<Holder>>();
  #delays = 0;
  // The stages of closing a client, in order.
  readonly #closing = new AbortController();
  readonly #drained = new AbortController();
  readonly #closed = new AbortController();

  constructor(clock: Clock, warn: (error: SynodError) => void) {
    this.#clock = clock;
    this.#warn = warn;
  }

  /** Aborted when the client takes no new work. */
  get closing(): AbortSignal {
    return this.#closing.signal;
  }

  /** Aborted when the client stops renewing its leases. */
  get closed(): AbortSignal {
    return this.#closed.signal;
  }

  /** Warns about the lock, job, partition or registration with this name. */
  warn(key: string, code: SynodError["code"], message: string, more: { readonly cause?: unknown } = {}): void {
    this.#warn(Object.assign(new SynodError(code, message), { key }, more));
  }

  isLeading(name: string): boolean {
    for (const task of this.#running.get(name) ?? []) if (task.isLeading) return true;
    return false;
  }

  /** Makes `released` wait until the returned function is called. */
  begin(): () => void {
    let finish!: () => void;
    const released = new Promise<void>((resolve) => (finish = resolve));
    this.#unreleased.add(released);
    return () => {
      this.#unreleased.delete(released);
      finish();
    };
  }

  async released(): Promise<void> {
    await Promise.all(this.#unreleased);
  }

  started(task: Holder): void {
    // Refuse to start a function under a lock once the closing client has stopped waiting for such functions. That
    // happens if a nested lock is acquired just after its outer function has returned.
    this.#drained.signal.throwIfAborted();
    this.#running.getOrInsertComputed(task.name, () => new Set()).add(task);
  }

  returned(task: Holder): void {
    const tasks = this.#running.get(task.name);
    if (tasks?.delete(task) && tasks.size === 0) this.#running.delete(task.name);
    if (this.closing.aborted) this.#advance();
  }

  /** Makes the client's drain wait for `step`, as it does for a function under a lock. `step` must not reject. */
  delayDrain(step: Promise<void>): void {
    this.#delays += 1;
    void step.finally(() => {
      this.#delays -= 1;
      if (this.closing.aborted) this.#advance();
    });
  }

  /** Stops taking new locks. Resolves when all functions under locks have returned, or when `limitDrain` expires. */
  async drain(): Promise<void> {
    this.#closing.abort(new SynodError("SYNOD_ERR_CLOSED"));
    this.#advance();
    await untilAborted(this.#drained.signal);
  }

  /** Makes `drain` stop waiting for running functions after `timeoutMs`. Of several deadlines, the earliest counts. */
  limitDrain(timeoutMs: number): void {
    const cancel = this.#clock.schedule(timeoutMs, () => this.close());
    onAbort(this.#drained.signal, cancel);
  }

  /** Stops all waits and renewals. Held locks are lost, and become free after their TTL. */
  close(): void {
    const reason = new SynodError("SYNOD_ERR_CLOSED");
    for (const stage of [this.#closing, this.#closed, this.#drained]) stage.abort(reason);
  }

  /** Calls `remind` after `firstMs`, and then at growing intervals, until it is canceled or the client is closed. */
  remind(firstMs: number, remind: () => void): Cancel {
    let cancel: Cancel;
    const plan = (delayMs: number): void => {
      cancel = this.#clock.schedule(delayMs, () => {
        plan(Math.min(2 * delayMs, REMIND_MS));
        remind();
      });
    };
    plan(firstMs);
    const stopListening = onAbort(this.closed, () => cancel());
    return () => {
      stopListening();
      cancel();
    };
  }

  #advance(): void {
    if (this.#running.size + this.#delays === 0) this.#drained.abort(this.closing.reason);
  }
}
