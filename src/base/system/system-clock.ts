import { performance } from "node:perf_hooks";
import timers from "node:timers";
import type { Clock, EventLoop } from "../time/clock.ts";

/**
 * Take the timers from `node:timers`, so that members and leases keep real time when a user's tests fake timers. Jest
 * and Vitest replace the globals, and by default leave that module alone.
 */
const { setTimeout, clearTimeout, setInterval, clearInterval, setImmediate } = timers;
/**
 * The real `Date.now`, even under fake timers. No module exports `Date`, but a fake date's clone has the real class.
 */
const { now: realNow } = structuredClone(new Date()).constructor as DateConstructor;

/** The longest delay of a Node.js timer, almost 25 days. A longer one would fire at once. */
const MAX_DELAY_MS = 2 ** 31 - 1;

/** Calls `callback` once after `delayMs`, however long that is. Returns a function that cancels it. */
function startTimer(delayMs: number, callback: () => void, keepsAlive = true): () => void {
  let timer: NodeJS.Timeout;
  const wait = (leftMs: number): void => {
    if (leftMs > MAX_DELAY_MS) timer = setTimeout(() => wait(leftMs - MAX_DELAY_MS), MAX_DELAY_MS);
    else timer = setTimeout(callback, leftMs);
    if (!keepsAlive) timer.unref();
  };
  wait(delayMs);
  return () => clearTimeout(timer);
}

/** The machine's time, timers and random numbers. */
export const systemClock: Clock & EventLoop = {
  nowMs: () => performance.now(),
  wallMs: realNow,
  random: () => Math.random(),
  schedule: startTimer,
  defer: (task) => void setImmediate(task),
  every(periodMs, task) {
    const timer = setInterval(task, periodMs);
    return () => clearInterval(timer);
  },
};

/** The same clock, with timers that let the process end. */
export const backgroundClock: Clock = {
  ...systemClock,
  schedule: (delayMs, callback) => startTimer(delayMs, callback, false),
};

/** Keeps the process alive until the returned function is called. */
export function keepProcessAlive(): () => void {
  return startTimer(Infinity, () => {});
}

/** Runs `task` as a microtask. Uses a promise, because Jest's fake timers replace `queueMicrotask`. */
export function soon(task: () => void): void {
  void Promise.resolve().then(task);
}
