/** Cancels a scheduled callback; harmless after it has run. */
export type Cancel = () => void;

/** Monotonic time, injected so that tests and the simulator control it. */
export interface Timers {
  /** Milliseconds from an arbitrary start. Never decreases. */
  nowMs(): number;
  /** Calls `callback` once after `delayMs` milliseconds. */
  schedule(delayMs: number, callback: () => void): Cancel;
}

/** Monotonic time, wall-clock time and randomness. */
export interface Clock extends Timers {
  /** Wall-clock time in milliseconds since 1970. Only to name a moment, never to measure durations. */
  wallMs(): number;
  /** A uniform random number from [0, 1). */
  random(): number;
}

/** Deferred and periodic tasks. */
export interface EventLoop {
  /** Runs `task` after all inputs that are already waiting, never synchronously. */
  defer(task: () => void): void;
  /** Runs `task` every `periodMs` milliseconds. */
  every(periodMs: number, task: () => void): Cancel;
}

/** Resolves after `delayMs` milliseconds, or as soon as `signal` is aborted. */
export function pause(clock: Clock, delayMs: number, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return Promise.resolve();
  return new Promise((resolve) => {
    const over = (): void => {
      cancel();
      signal.removeEventListener("abort", over);
      resolve();
    };
    const cancel = clock.schedule(delayMs, over);
    signal.addEventListener("abort", over);
  });
}

/** Settles like `work`, or resolves after `delayMs` milliseconds if that comes first. */
export function atMost(clock: Timers, delayMs: number, work: Promise<void>): Promise<void> {
  return new Promise((resolve, reject) => void work.finally(clock.schedule(delayMs, resolve)).then(resolve, reject));
}

/** Converts seconds to whole milliseconds. Multiplying is not enough: 1000 * 16.1 is 16100.000000000002. */
export function toMs(seconds: number): number {
  return Math.round(1_000 * seconds);
}
