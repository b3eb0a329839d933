import type { World } from "./world.ts";

/** Whether a computer's process is paused, and the tasks that wait for the end of the pause. */
export class Pause {
  readonly #world: World;
  #paused = false;
  #waiting: (() => void)[] = [];

  constructor(world: World) {
    this.#world = world;
  }

  get paused(): boolean {
    return this.#paused;
  }

  begin(): void {
    this.#paused = true;
  }

  /** Runs all waiting tasks, in order. */
  end(): void {
    this.#paused = false;
    for (const task of this.#waiting.splice(0)) this.#world.after(0, task);
  }

  /** Runs `task` when the pause ends. Call this only during a pause. */
  waitFor(task: () => void): void {
    this.#waiting.push(task);
  }
}
