import { InvariantError } from "../../base/codec/assert.ts";
import { SeededRandom } from "../scenario/seeded-random.ts";
import { EventQueue } from "./event-queue.ts";

/** More events than this at one moment means an endless loop. The busiest run stays far below this limit. */
export const MAX_EVENTS_PER_MOMENT = 100_000;

/**
 * Resolves once no settled promise has a continuation left to run. Must neither wait for real time nor draw random
 * numbers.
 */
export type DrainPromises = () => Promise<void>;

/** Seeds that differ by a multiple of this number are siblings. */
export const SIBLING_STEP = 2 ** 24;

/**
 * The lowest sibling of a seed. Siblings share their plan and the times of their faults, and differ in the small
 * delays. So a bug that one seed finds is likely to be found by some of its siblings, even after the code has changed.
 */
export function familyOf(seed: number): number {
  return seed % SIBLING_STEP;
}

/**
 * The clock, the random numbers and the event loop of a simulated run. Nothing else in the simulator keeps time. Two
 * worlds with the same seed and the same inputs go through the same events.
 */
export class World {
  /** The random stream that all siblings of a seed share (see `familyOf`). */
  readonly random: SeededRandom;
  readonly #sibling: number;
  readonly #queue = new EventQueue();
  readonly #drainPromises: DrainPromises;
  #nowMs = 0;
  #events = 0;
  #atOnce = 0;
  #pending = false;
  #failure: unknown = null;

  constructor(seed: number, drainPromises: DrainPromises) {
    this.random = new SeededRandom(familyOf(seed));
    this.#sibling = seed - familyOf(seed);
    this.#drainPromises = drainPromises;
  }

  /** A new random stream that differs between the siblings of a seed. */
  forkNoise(): SeededRandom {
    return new SeededRandom(this.random.below(2 ** 32) ^ this.#sibling);
  }

  /** Simulated milliseconds since the start of the run. */
  get nowMs(): number {
    return this.#nowMs;
  }

  get events(): number {
    return this.#events;
  }

  /** Runs `task` after `delayMs`, which may be 0 or a fraction. */
  after(delayMs: number, task: () => void): void {
    this.#queue.add(this.#nowMs + delayMs, task);
  }

  /** Declares that the current event may settle promises. Their continuations run before the next event. */
  expectPromises(): void {
    this.#pending = true;
  }

  /** The first error that `fail` got, or null. */
  get failure(): unknown {
    return this.#failure;
  }

  /** Ends the run with this error. Only the first one counts. */
  fail(error: unknown): void {
    this.#failure ??= error;
  }

  /** Runs events up to `untilMs`, or until `done` returns true. Throws the error that ended the run. */
  async run(untilMs: number, done: () => boolean = () => false): Promise<void> {
    await this.#drainPromises();
    while (this.#queue.nextMs <= untilMs && !done()) {
      const happen = this.#queue.take();
      this.#countAt(this.#queue.nowMs);
      this.#events += 1;
      happen();
      if (this.#pending) {
        this.#pending = false;
        await this.#drainPromises();
      }
      if (this.#failure !== null) throw this.#failure;
    }
    if (!done()) this.#nowMs = Math.max(this.#nowMs, untilMs);
  }

  /** Detects events that keep adding events at the same moment, so that time would never advance. */
  #countAt(atMs: number): void {
    this.#atOnce = atMs === this.#nowMs ? this.#atOnce + 1 : 1;
    this.#nowMs = atMs;
    if (this.#atOnce > MAX_EVENTS_PER_MOMENT)
      throw new InvariantError(`more than ${MAX_EVENTS_PER_MOMENT} events at ${atMs} ms: time does not advance`);
  }
}

/** FNV-1a over the UTF-16 code units of a string, continuing from `seed`. Avoids encoding the text to bytes. */
export function hashText(text: string, seed: number): number {
  let hash = seed ^ 0x811c9dc5;
  for (let at = 0; at < text.length; at++) hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193);
  return hash >>> 0;
}
