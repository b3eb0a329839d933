import { SynodError } from "../../base/errors/synod-error.ts";
import { type Cancel, type Clock, pause } from "../../base/time/clock.ts";
import { onAbort, untilAborted } from "../../base/time/abort-signals.ts";
import { type Caller, callers } from "./callers.ts";

/** A drain that takes this long gets a warning. Kubernetes kills a pod after 30 s by default. */
const SLOW_DRAIN_MS = 10_000;
/** The longest time between two reminders. */
const REMIND_MS = 60_000;
/** How long a `close` from inside a function waits for that function. Its caller may only be a timer or a listener. */
const INSIDE_MS = 1_000;

/** All that one client holds or waits for, and the stages in which `close` ends it. */
export class Holdings {
  readonly warn: (error: SynodError) => void;
  /** The terms that are not released yet. */
  readonly terms = new Set<Caller>();
  readonly #clock: Clock;
  readonly #unreleased = new Set<Promise<void>>();
  readonly #running = new Set<Caller>();
  /** The functions that have called `close`. */
  readonly #closers = new Set<Caller>();
  #ticks = 0;
  #delays = 0;
  // The stages, in their order.
  readonly #closing = new AbortController();
  readonly #ticksOver = new AbortController();
  readonly #drained = new AbortController();
  readonly #closed = new AbortController();

  constructor(clock: Clock, warn: (error: SynodError) => void) {
    this.#clock = clock;
    this.warn = warn;
  }

  /** Aborted when the client takes no new work. */
  get closing(): AbortSignal {
    return this.#closing.signal;
  }

  /** Aborted when the client stops renewing its leases. */
  get closed(): AbortSignal {
    return this.#closed.signal;
  }

  /** The signal that ends what the current call begins. A tick must be able to finish, whichever client it uses. */
  endOfCall(ended: AbortSignal): AbortSignal {
    if (this.#ticks === 0 || ended !== this.closing) return ended;
    return callers().some((term) => term.mayFinish && this.#running.has(term)) ? this.#ticksOver.signal : ended;
  }

  isLeading(name: string): boolean {
    for (const term of this.#running) if (term.name === name && term.isLeading) return true;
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

  started(term: Caller): void {
    this.#running.add(term);
    if (term.mayFinish) this.#ticks += 1;
  }

  returned(term: Caller): void {
    this.#running.delete(term);
    if (term.mayFinish) this.#ticks -= 1;
    if (this.closing.aborted) this.#advance();
  }

  /** Makes a drain wait for `step` as it waits for a function. The step must not reject. */
  delayDrain(step: Promise<void>): void {
    this.#delays += 1;
    void step.finally(() => {
      this.#delays -= 1;
      if (this.closing.aborted) this.#advance();
    });
  }

  /** Takes no new work. Resolves when all functions have returned, or at the limit. */
  async drain(): Promise<void> {
    this.#closing.abort(new SynodError("SYNOD_ERR_CLOSED"));
    this.#advance();
    const stopReminding = this.remind(SLOW_DRAIN_MS, () => {
      for (const term of this.#running) term.warnStillRunning("close() waits until it returns");
    });
    await untilAborted(this.#drained.signal).then(stopReminding);
  }

  /** Gives up the functions that still run after this time. The earliest limit counts. */
  limitDrain(timeoutMs: number): void {
    const cancel = this.#clock.schedule(timeoutMs, () => this.close());
    onAbort(this.#drained.signal, cancel);
  }

  /** Stops all waits and renewals. Held locks are lost, and become free after their TTL. */
  close(): void {
    const reason = new SynodError("SYNOD_ERR_CLOSED");
    for (const stage of [this.#closing, this.#closed, this.#ticksOver, this.#drained]) stage.abort(reason);
  }

  /** Waits for `closed`. Inside a function that could never end, so there it waits only for the other functions. */
  async untilClosed(closed: Promise<void>): Promise<void> {
    const inside = callers().filter((term) => this.#running.has(term));
    for (const term of inside) this.#closers.add(term);
    const isInside = (): boolean => !this.#drained.signal.aborted && inside.some(({ isRunning }) => isRunning);
    while (isInside()) {
      await pause(this.#clock, INSIDE_MS, this.#drained.signal);
      if (isInside() && !this.#othersDrain()) return;
    }
    return closed;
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

  /** Whether a term is ending that depends on no caller of `close`. A tick may wait for the lock of such a caller. */
  #othersDrain(): boolean {
    const terms = [...this.terms];
    const stuck = new Set([...this.#closers].filter(({ isRunning }) => isRunning));
    for (const { name } of stuck)
      for (const term of terms) if (term.name === name) for (const caller of term.waitingCallers) stuck.add(caller);
    return terms.some((term) => term.stop.signal.aborted && !stuck.has(term));
  }

  #advance(): void {
    if (this.#ticks === 0) this.#ticksOver.abort(this.closing.reason);
    if (this.#running.size + this.#delays === 0) this.#drained.abort(this.closing.reason);
  }
}
