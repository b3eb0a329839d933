import { randomBytes, randomInt } from "node:crypto";
import { Lane } from "../scheduler/lane.ts";

/** The source of time and randomness for a member, injected so that a simulator can control both. */
export interface NodeClock {
  /** Monotonic time in milliseconds, from an arbitrary start. */
  nowMs(): number;
  /** Uniform in [0, 1). */
  random(): number;
  /** Runs `task` after all inputs that are already waiting, never synchronously. */
  defer(task: () => void): void;
  /** Like `defer`, for the work of watches, which takes turns with that of clients. The default is `defer`. */
  deferWatches?(task: () => void): void;
  /** Runs `task` after a delay that is shorter than a tick. Without this method, its work waits for the next tick. */
  soon?(delayMs: number, task: () => void): void;
  /** Runs `task` every `periodMs` until the returned function is called. */
  every(periodMs: number, task: () => void): () => void;
}

const WATCHES_LANE = new Lane("watches");

/** The machine's clocks and randomness. */
export const systemClock: NodeClock = {
  nowMs: () => performance.now(),
  random: () => randomInt(0x1_0000_0000) / 0x1_0000_0000,
  defer: (task) => void setImmediate(task),
  deferWatches: (task) => WATCHES_LANE.defer(task),
  soon: (delayMs, task) => void setTimeout(task, delayMs),
  every(periodMs, task) {
    const timer = setInterval(task, periodMs);
    return () => clearInterval(timer);
  },
};

/** A random first nonce, low enough to count up from without overflow. */
export function drawNonceSeed(): number {
  return randomBytes(6).readUIntBE(0, 6);
}

/**
 * Measures how long this process was awake: a step longer than `maxStepMs` counts as `maxStepMs`.
 *
 * After a pause of the process or a long turn of the event loop, the leader's heartbeats may still be waiting to be
 * read. The paused time must not count toward the election timeout.
 */
export class AwakeTime {
  readonly #maxStepMs: number;
  #lastMs: number;
  #awakeMs = 0;

  constructor(nowMs: number, maxStepMs: number) {
    this.#lastMs = nowMs;
    this.#maxStepMs = maxStepMs;
  }

  get awakeMs(): number {
    return this.#awakeMs;
  }

  /** The time of the last call to `advance`. */
  get lastMs(): number {
    return this.#lastMs;
  }

  /** Returns the awake time, which never decreases. */
  advance(nowMs: number): number {
    this.#awakeMs += Math.min(Math.max(0, nowMs - this.#lastMs), this.#maxStepMs);
    this.#lastMs = nowMs;
    return this.#awakeMs;
  }
}
