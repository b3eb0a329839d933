import type { World } from "./world.ts";

/** The computer's own clock. It has its own offset and rate, and jumps ahead when the computer was suspended. */
export class ComputerClock {
  readonly #world: World;
  /** Its rate relative to simulated time. */
  readonly #rate: number;
  #offsetMs: number;

  constructor(world: World, rate: number, offsetMs: number) {
    this.#world = world;
    this.#rate = rate;
    this.#offsetMs = offsetMs;
  }

  get nowMs(): number {
    return this.at(this.#world.nowMs);
  }

  /** The reading of this clock at a given simulated time. */
  at(worldMs: number): number {
    return this.#offsetMs + worldMs * this.#rate;
  }

  /** The simulated time at which the clock shows `ms`. */
  worldMsAt(ms: number): number {
    return (ms - this.#offsetMs) / this.#rate;
  }

  /** How much simulated time passes until the clock advances by `ms`. */
  worldMs(ms: number): number {
    return ms / this.#rate;
  }

  step(ms: number): void {
    this.#offsetMs += ms;
  }
}
