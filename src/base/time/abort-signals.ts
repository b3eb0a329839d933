import type { Cancel } from "./clock.ts";

const listeners = new WeakMap<AbortSignal, Set<() => void>>();
/**
 * The key under which an `EitherSignal` keeps its listeners, to call them directly. Dispatching events is slow, and
 * each lock has several such signals.
 */
const DIRECT = Symbol("listeners");
type Signal = AbortSignal & { [DIRECT]?: Set<() => void> };

/**
 * Calls `listener` when the signal is aborted, or at once if it already is. Thousands of calls may share a signal. They
 * share one event listener too, because Node.js warns of more than ten.
 */
export function onAbort(signal: AbortSignal, listener: () => void): Cancel {
  if (signal.aborted) {
    listener();
    return () => {};
  }
  const direct = (signal as Signal)[DIRECT]?.add(listener);
  if (direct !== undefined) return () => void direct.delete(listener);
  const all = listeners.get(signal) ?? new Set();
  if (all.size === 0) {
    listeners.set(signal, all);
    signal.addEventListener("abort", notify);
  }
  all.add(listener);
  return () => {
    if (all.delete(listener) && all.size === 0) signal.removeEventListener("abort", notify);
  };
}

function notify(this: AbortSignal): void {
  for (const listener of listeners.get(this) ?? []) listener();
}

export function untilAborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => onAbort(signal, resolve));
}

/** Settles like `promise`, unless the signal is aborted first: then it rejects with the signal's reason. */
export function orAborted<T>(promise: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (signal === undefined) return promise;
  return new Promise((resolve, reject) => {
    const stopListening = onAbort(signal, () => reject(signal.reason));
    void promise.then(resolve, reject).then(stopListening);
  });
}

/**
 * A signal that is aborted when any of its sources is. Unlike `AbortSignal.any`, it leaves nothing behind for the
 * garbage collector when it ends, which makes it several times faster for short-lived signals.
 */
export class EitherSignal implements Disposable {
  readonly #controller = new AbortController();
  readonly #links: Cancel[] = [];
  readonly #listeners = new Set<() => void>();

  constructor(...sources: readonly (AbortSignal | undefined)[]) {
    (this.signal as Signal)[DIRECT] = this.#listeners;
    for (const source of sources) {
      if (source !== undefined && !this.signal.aborted)
        this.#links.push(onAbort(source, () => this.abort(source.reason)));
    }
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  abort(reason?: unknown): void {
    if (this.signal.aborted) return;
    this.end();
    this.#controller.abort(reason);
    for (const listener of this.#listeners) listener();
  }

  /** Detaches from the sources, so that they no longer abort this signal. */
  end(): void {
    for (const unlink of this.#links.splice(0)) unlink();
  }

  [Symbol.dispose](): void {
    this.end();
  }
}
