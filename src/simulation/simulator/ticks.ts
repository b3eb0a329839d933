import type { World } from "./world.ts";

/** The member that ticks, and its process. */
export interface TickDeps {
  /**
   * Whether the process is paused. The first tick that falls due during a pause runs when the pause ends; later ones
   * are not scheduled.
   */
  paused(): boolean;
  /** Runs a task when the pause ends. */
  whenResumed(task: () => void): void;
  /** Whether a tick now would have no effect. */
  quiet(): boolean;
  /** Next simulated time, approximately, at which a tick can have an effect if no other input arrives first. */
  quietUntilMs(): number;
  tick(): void;
  /** Catches up on a skipped tick at `atMs`, in simulated time. */
  passTick(atMs: number): void;
}

/**
 * The ticks of one boot of a member. Ticks that have no effect are skipped, then replayed before any other input
 * reaches the member. The run stays the same as if each tick were an event, at a fraction of the cost.
 */
export class Ticks {
  readonly #world: World;
  readonly #deps: TickDeps;
  readonly #periodMs: number;
  readonly #leaveOut: boolean;
  /** When several computers tick at the same moment, they do so in the order in which they booted. */
  readonly #order: number;
  /** The first tick that has not yet been run or replayed. Infinity while a tick waits for the end of a pause. */
  #nextMs: number;
  /** The tick that is scheduled as an event. Infinity if there is none. */
  #plannedMs = Infinity;
  #stopped = false;

  constructor(world: World, deps: TickDeps, options: { readonly periodMs: number; readonly leaveOut: boolean }) {
    this.#world = world;
    this.#deps = deps;
    this.#periodMs = options.periodMs;
    this.#leaveOut = options.leaveOut;
    this.#order = world.lateOrder();
    this.#nextMs = world.nowMs + this.#periodMs;
    this.planNext();
  }

  stop(): void {
    this.#stopped = true;
  }

  /** Call this after each input to the member: it may now need an earlier tick. */
  plan(): void {
    if (this.#plannedMs <= this.#nextMs) return;
    const untilMs = this.#leaveOut ? this.#deps.quietUntilMs() : -Infinity;
    if (untilMs >= this.#plannedMs) return;
    let plannedMs = this.#nextMs;
    while (plannedMs < untilMs && plannedMs < this.#plannedMs) plannedMs += this.#periodMs;
    this.#planAt(plannedMs);
  }

  /** Schedules the very next tick, for inputs whose consequences `quietUntilMs` cannot foresee. */
  planNext(): void {
    this.makeUp();
    this.#planAt(this.#nextMs);
  }

  #planAt(atMs: number): void {
    if (atMs >= this.#plannedMs) return;
    this.#plannedMs = atMs;
    this.#world.runAt(
      atMs,
      () => {
        if (!this.#stopped && this.#plannedMs === atMs) this.#due();
      },
      this.#order,
    );
  }

  #due(): void {
    this.makeUp();
    this.#plannedMs = Infinity;
    if (this.#deps.paused()) {
      this.#nextMs = Infinity;
      return this.#deps.whenResumed(() => this.#stopped || this.#tick());
    }
    if (!this.#leaveOut || !this.#deps.quiet()) return this.#tick();
    this.#deps.passTick(this.#nextMs);
    this.#nextMs += this.#periodMs;
    this.plan();
  }

  /** The next tick is planned after this one ran, because only then does the member know when it needs one. */
  #tick(): void {
    this.#nextMs = this.#world.nowMs + this.#periodMs;
    if (!this.#leaveOut) this.planNext();
    this.#deps.tick();
  }

  /** Catches up on all ticks skipped so far. */
  makeUp(): void {
    while (this.#nextMs < this.#world.nowMs) {
      this.#deps.passTick(this.#nextMs);
      this.#nextMs += this.#periodMs;
    }
  }
}
