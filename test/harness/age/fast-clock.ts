import type { Cancel, Clock, EventLoop } from "../../../src/base/time/clock.ts";
import { drainPromises } from "../../../src/simulation/simulator/drain-promises.ts";
import { World } from "../../../src/simulation/simulator/world.ts";

/** A clock that jumps from one task to the next. */
export class FastClock implements Clock, EventLoop {
  readonly #world = new World(1, drainPromises);
  readonly #startMs = Date.now();

  readonly nowMs = (): number => this.#world.nowMs;
  readonly wallMs = (): number => this.#startMs + Math.floor(this.nowMs());
  readonly random = (): number => this.#world.random.next();
  readonly defer = (task: () => void): void => void this.schedule(0, task);

  /** The promises that `task` settles continue before the next task. */
  readonly schedule = (delayMs: number, task: () => void): Cancel => {
    let due: (() => void) | null = task;
    this.#world.after(delayMs, () => {
      if (due === null) return;
      this.#world.expectPromises();
      due();
    });
    return () => void (due = null);
  };

  /** This is cheaper, because it does not wait for promises. */
  every(periodMs: number, task: () => void): Cancel {
    let ended = false;
    const repeat = (): void => {
      if (ended) return;
      this.#world.after(periodMs, repeat);
      task();
    };
    this.#world.after(periodMs, repeat);
    return () => void (ended = true);
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.schedule(ms, resolve));
  }

  /** Lets `ms` pass, or less if `isDone`. */
  run(ms: number, isDone?: () => boolean): Promise<void> {
    return this.#world.run(this.nowMs() + ms, isDone);
  }
}
