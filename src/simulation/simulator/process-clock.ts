import type { Member } from "../../engine/member/member.ts";
import { DEFAULT_TIMINGS } from "../../paxos/interface.ts";
import type { SeededRandom } from "../scenario/seeded-random.ts";
import type { ComputerClock } from "./computer-clock.ts";
import type { Pause } from "./pause.ts";
import { Ticks } from "./ticks.ts";
import type { World } from "./world.ts";
import type { MemberClock } from "../../engine/member/member-parts.ts";

/** The process and its computer, as the clock sees them. */
export interface ProcessDeps {
  readonly world: World;
  readonly clock: ComputerClock;
  readonly pause: Pause;
  readonly random: SeededRandom;
  /** Whether the process has ended. */
  ended(): boolean;
  /** Runs a task in the process. The task is deferred while the process is paused, and dropped if it has ended. */
  run(task: () => void): void;
  member(): Member | null;
  /** Whether to skip ticks that have no effect. */
  readonly skipIdleTicks: boolean;
  /** As in `ComputerOptions`. */
  readonly ownTimers: boolean;
}

/** Time, random numbers and timers of one boot of a process. */
export class ProcessClock implements MemberClock {
  readonly schedule?: ProcessClock["after"];
  readonly #deps: ProcessDeps;
  #ticks: Ticks | null = null;

  constructor(deps: ProcessDeps) {
    this.#deps = deps;
    if (deps.ownTimers) this.schedule = (ms, task) => this.after(ms, task);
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
    const { world, pause } = this.#deps;
    world.after(0, () => {
      this.#deps.run(task);
      if (!this.#deps.ended() && !pause.paused) this.#ticks?.plan();
    });
  }

  /**
   * The first timer registered with the tick period is the member's tick timer. Ticks never settle a promise that
   * somebody awaits. Other timers can, even those that happen to have the same period.
   */
  every(periodMs: number, task: () => void): () => void {
    const isTick = !this.#deps.ownTimers && periodMs === DEFAULT_TIMINGS.tickMs && this.#ticks === null;
    return isTick ? this.#tick(task) : this.#every(periodMs, task);
  }

  after(ms: number, task: () => void): () => void {
    const { world, clock } = this.#deps;
    let cancelled = false;
    world.after(clock.worldMs(ms), () => {
      if (cancelled) return;
      world.expectPromises();
      this.#deps.run(task);
    });
    return () => (cancelled = true);
  }

  /** Catches up on skipped ticks. Call this before any other input reaches the member. */
  makeUp(): void {
    this.#ticks?.makeUp();
  }

  /** Call this before the clock jumps or the process is paused. */
  planNext(): void {
    this.#ticks?.planNext();
  }

  /** Called when the process exits. */
  end(): void {
    this.#ticks?.makeUp();
    this.#ticks?.stop();
    this.#ticks = null;
  }

  #tick(task: () => void): () => void {
    const { world, clock, pause, skipIdleTicks } = this.#deps;
    const quietUntilMs = (): number => this.#deps.member()?.quietUntilMs ?? -Infinity;
    const ticks = new Ticks(
      world,
      {
        paused: () => pause.paused,
        whenResumed: (resumed) => pause.waitFor(resumed),
        quiet: () => clock.nowMs < quietUntilMs(),
        quietUntilMs: () => clock.worldMsAt(quietUntilMs()),
        tick: () => this.#deps.run(task),
        passTick: (atMs) => this.#deps.member()?.passTick(clock.at(atMs)),
      },
      { periodMs: clock.worldMs(DEFAULT_TIMINGS.tickMs), leaveOut: skipIdleTicks },
    );
    this.#ticks = ticks;
    return () => ticks.stop();
  }

  #every(periodMs: number, task: () => void): () => void {
    const { world, clock, pause } = this.#deps;
    let stopped = false;
    const isOver = (): boolean => stopped || this.#deps.ended();
    const next = (): void =>
      world.after(clock.worldMs(periodMs), () => {
        if (isOver()) return;
        // A timer that expires during a pause fires once, when the pause ends.
        if (pause.paused) return pause.waitFor(fire);
        fire();
      });
    const fire = (): void => {
      if (isOver()) return;
      next();
      world.expectPromises();
      this.#deps.run(task);
    };
    next();
    return () => (stopped = true);
  }
}
