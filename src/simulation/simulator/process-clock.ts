import type { SeededRandom } from "../scenario/seeded-random.ts";
import type { ComputerClock } from "./computer-clock.ts";
import type { World } from "./world.ts";
import type { MemberClock } from "../../engine/member/member-parts.ts";

/** The process and its computer, as the clock sees them. */
export interface ProcessDeps {
  readonly world: World;
  readonly clock: ComputerClock;
  readonly random: SeededRandom;
  /** Runs a task in the process. The task is deferred while the process is paused, and dropped if it has ended. */
  run(task: () => void): void;
}

/** Time, random numbers and timers of one boot of a process. */
export class ProcessClock implements MemberClock {
  readonly #deps: ProcessDeps;

  constructor(deps: ProcessDeps) {
    this.#deps = deps;
  }

  nowMs(): number {
    return this.#deps.clock.nowMs;
  }

  wallMs(): number {
    return this.#deps.clock.wallMs;
  }

  random(): number {
    return this.#deps.random.next();
  }

  defer(task: () => void): void {
    this.#deps.world.after(0, () => this.#deps.run(task));
  }

  schedule(ms: number, task: () => void): () => void {
    const { world, clock } = this.#deps;
    let cancelled = false;
    world.after(clock.worldMs(ms), () => {
      if (cancelled) return;
      world.expectPromises();
      // Check `cancelled` again: if the process is paused, an earlier deferred task may still cancel this timer.
      this.#deps.run(() => cancelled || task());
    });
    return () => (cancelled = true);
  }

  /** A timer that expires during a pause fires once, when the pause ends. */
  every(periodMs: number, task: () => void): () => void {
    const fire = (): void => {
      cancel = this.schedule(periodMs, fire);
      task();
    };
    let cancel = this.schedule(periodMs, fire);
    return () => cancel();
  }
}
