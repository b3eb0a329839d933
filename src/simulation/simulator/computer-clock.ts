import type { World } from "./world.ts";

/** The years through which a simulated wall clock jumps. 1960 and 12,000 lie outside the range of a timestamp. */
const WALL_YEARS = [2030, 2031, 2029, 1960, 2030, 12_000];
const WALL_JUMP_EVERY_MS = 1_700;
const YEAR_MS = 365.25 * 86_400_000;

/** The computer's own clock. It has its own offset and rate, and jumps ahead when the computer was suspended. */
export class ComputerClock {
  readonly #world: World;
  /** The clock's rate relative to simulated time. */
  readonly #rate: number;
  #offsetMs: number;

  constructor(world: World, rate: number, offsetMs: number) {
    this.#world = world;
    this.#rate = rate;
    this.#offsetMs = offsetMs;
  }

  get nowMs(): number {
    return this.#offsetMs + this.#world.nowMs * this.#rate;
  }

  /**
   * The wall clock. It is wrong on purpose and jumps between years, because nothing may depend on it. The offset makes
   * each computer jump at other moments.
   */
  get wallMs(): number {
    const { nowMs } = this;
    const year = WALL_YEARS[Math.floor(nowMs / WALL_JUMP_EVERY_MS) % WALL_YEARS.length] as number;
    return (year - 1970) * YEAR_MS + nowMs;
  }

  /** How much simulated time passes until the clock advances by `ms`. */
  worldMs(ms: number): number {
    return ms / this.#rate;
  }

  step(ms: number): void {
    this.#offsetMs += ms;
  }
}
