import type { Cancel } from "../../base/time/clock.ts";
import type { Context } from "./context.ts";
import type { Sweeper } from "./sweeper.ts";
import { MAX_STEP_MS } from "./time/log-clock.ts";

/**
 * A margin added to the tick timer. Node.js may fire a timer this much too early, and the tick would then find nothing
 * to do.
 */
const EARLY_MS = 1;
/** A margin that covers the rounding errors from adding up times. */
const ROUNDING_MS = 0.001;
/**
 * An idle member sleeps for at most this share of the election timeout, because it cannot detect a pause of the process
 * while it sleeps.
 */
const REST_SHARE = 0.3;

/**
 * Runs a member's ticks, and leaves out those that would have no effect. Waking up is most of an idle member's CPU
 * time. A follower that hears its leader is hardly ever woken by this timer.
 */
export class Ticker {
  readonly #context: Context;
  readonly #sweeper: Sweeper;
  /** The time of the last tick, whether it ran or was skipped. */
  #lastMs: number;
  #dueMs = 0;
  #cancel: Cancel | null = null;

  constructor(context: Context, sweeper: Sweeper) {
    this.#context = context;
    this.#sweeper = sweeper;
    this.#lastMs = context.clock.nowMs();
    this.#setTimer(this.#lastMs + context.timings.tickMs, context.timings.tickMs);
  }

  /** Advances the clocks for the ticks skipped so far. Call this before an input, so that it sees the current time. */
  catchUp(): void {
    if (this.#cancel === null || this.#dueMs === Infinity) return;
    const { clock, timings } = this.#context;
    const untilMs = Math.min(clock.nowMs(), this.#dueMs - 2 * EARLY_MS);
    while (this.#lastMs + timings.tickMs <= untilMs) this.pass((this.#lastMs += timings.tickMs));
  }

  /** Stands in for a tick that was left out. It only advances the clocks. */
  pass(atMs: number): void {
    this.#context.core.step(this.#context.tickAt(atMs));
    this.#context.logClock.tick(atMs);
    this.#sweeper.passTick(atMs);
  }

  /** Moves the timer to the next time at which a tick has work to do. Call this after each `Member.#turn`. */
  plan(): void {
    if (this.#cancel === null) return;
    const { tickMs, electionTimeoutMs } = this.#context.timings;
    const nowMs = this.#context.clock.nowMs();
    // Keep a timer that is about to fire, so that a busy member neither resets it constantly nor postpones it forever.
    if (this.#dueMs - nowMs <= tickMs) return;
    const restMs = Math.min(electionTimeoutMs * REST_SHARE, MAX_STEP_MS);
    const dueMs = Math.max(this.#lastMs + tickMs, Math.min(this.#quietUntilMs + EARLY_MS, this.#lastMs + restMs));
    // Reset the timer if the due time has moved. After a pause of the process, `dueMs` is in the past. Do not raise it
    // to now, or `catchUp` would count the pause as time in which the member ran.
    if (Math.abs(dueMs - this.#dueMs) >= EARLY_MS) this.#setTimer(dueMs, Math.max(1, Math.ceil(dueMs - nowMs)));
  }

  /** The next time at which a tick can have an effect, if no other input arrives first. */
  get #quietUntilMs(): number {
    const { scheduled, awake, core } = this.#context;
    if (scheduled) return -Infinity;
    const coreMs = awake.lastMs + core.quietUntilMs - awake.awakeMs;
    return coreMs <= awake.lastMs ? -Infinity : Math.min(coreMs, this.#sweeper.dueMs) - ROUNDING_MS;
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = null;
  }

  #setTimer(dueMs: number, periodMs: number): void {
    this.#dueMs = dueMs;
    this.#cancel?.();
    this.#cancel = this.#context.clock.every(periodMs, () => this.#tick());
  }

  #tick(): void {
    this.catchUp();
    const { clock, parts, logClock } = this.#context;
    const nowMs = (this.#lastMs = clock.nowMs());
    parts.observer.tickDelayed?.(Math.max(0, nowMs - this.#dueMs) / 1_000);
    // No tick is due until `plan` schedules the next one, after the turn that follows this tick.
    this.#dueMs = Infinity;
    logClock.tick(nowMs);
    // Defer the tick until waiting messages are handled, so that a heartbeat that has already arrived beats the
    // election timer.
    clock.defer(() => this.#context.stepNow(this.#context.tickAt(nowMs)));
    this.#sweeper.tick(nowMs);
  }
}
