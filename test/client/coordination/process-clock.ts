import type { Clock } from "../../../src/base/time/clock.ts";
import type { ManualClock } from "../../support/manual-clock.ts";

interface Task {
  readonly dueMs: number;
  readonly callback: () => void;
}

/**
 * The clocks and timers of one process in a world whose time a test advances. The process can be stopped, as by
 * SIGSTOP: its monotonic clock keeps running, and its timers fire late. Its machine can sleep: then only its wall clock
 * advances.
 */
export class ProcessClock implements Clock {
  readonly #world: ManualClock;
  readonly #tasks = new Set<Task>();
  #state: "running" | "stopped" | "asleep" = "running";
  #sleptMs = 0;
  #asleepSinceMs = 0;
  #cancelNext: () => void = () => {};

  constructor(world: ManualClock) {
    this.#world = world;
  }

  get isRunning(): boolean {
    return this.#state === "running";
  }

  nowMs(): number {
    const worldMs = this.#state === "asleep" ? this.#asleepSinceMs : this.#world.nowMs();
    return worldMs - this.#sleptMs;
  }

  wallMs(): number {
    return this.#world.wallMs();
  }

  random(): number {
    return 0.5;
  }

  schedule(delayMs: number, callback: () => void): () => void {
    const task = { dueMs: this.nowMs() + delayMs, callback };
    this.#tasks.add(task);
    this.#plan();
    return () => void this.#tasks.delete(task);
  }

  stop(): void {
    if (this.#state === "running") this.#state = "stopped";
  }

  sleep(): void {
    if (this.#state !== "running") return;
    this.#state = "asleep";
    this.#asleepSinceMs = this.#world.nowMs();
  }

  resume(): void {
    if (this.#state === "asleep") this.#sleptMs += this.#world.nowMs() - this.#asleepSinceMs;
    this.#state = "running";
    this.#plan();
  }

  #plan(): void {
    this.#cancelNext();
    const [next] = [...this.#tasks].toSorted((a, b) => a.dueMs - b.dueMs);
    if (next === undefined || !this.isRunning) return;
    this.#cancelNext = this.#world.schedule(Math.max(0, next.dueMs - this.nowMs()), () => this.#fire(next));
  }

  #fire(task: Task): void {
    if (!this.isRunning) return;
    if (this.#tasks.delete(task)) task.callback();
    this.#plan();
  }
}
