import type { Cancel } from "../../base/time/clock.ts";
import type { Timings } from "../../paxos/interface.ts";
import type { MemberClock } from "./member-parts.ts";
import { MAX_STEP_MS } from "./time/log-clock.ts";

/** Node.js may fire a timer this much too early. The tick would then find nothing to do. */
const EARLY_MS = 1;
/** An idle member rests for at most this share of the election timeout, since it cannot tell a pause from a rest. */
const REST_SHARE = 0.3;

export interface TickerOptions extends Timings {
  /** Ticks before this time have no effect, unless another input arrives first. */
  quietUntilMs(): number;
  /** `lateMs`: for how long other work has held this tick up. */
  tick(nowMs: number, lateMs: number): void;
  /** Stands in for a tick that was left out. */
  pass(atMs: number): void;
}

/**
 * Calls a member's tick, and leaves out those that would have no effect. Waking up is most of an idle member's CPU
 * time. A follower that hears its leader is hardly ever woken by this timer.
 */
export class Ticker {
  readonly #clock: MemberClock;
  readonly #options: TickerOptions;
  /** The last tick that ran or was passed. */
  #lastMs: number;
  #dueMs = 0;
  #cancel: Cancel | null = null;

  constructor(clock: MemberClock, options: TickerOptions) {
    this.#clock = clock;
    this.#options = options;
    this.#lastMs = clock.nowMs();
    this.#setTimer(this.#lastMs + options.tickMs, options.tickMs);
  }

  /** Passes the ticks that were left out so far. Call this before an input, which must not get an old time. */
  catchUp(): void {
    if (this.#cancel === null || this.#dueMs === Infinity) return;
    const { tickMs, pass } = this.#options;
    const untilMs = Math.min(this.#clock.nowMs(), this.#dueMs - 2 * EARLY_MS);
    while (this.#lastMs + tickMs <= untilMs) pass((this.#lastMs += tickMs));
  }

  /** Call this after each turn. The next tick may now be needed earlier or later. */
  plan(): void {
    if (this.#cancel === null) return;
    const { tickMs, electionTimeoutMs, quietUntilMs } = this.#options;
    const restMs = Math.min(electionTimeoutMs * REST_SHARE, MAX_STEP_MS);
    const nowMs = this.#clock.nowMs();
    // A tick that is near stays, so a busy member neither moves its timer in each turn nor puts it off forever.
    if (this.#dueMs - nowMs <= tickMs) return;
    const dueMs = Math.max(this.#lastMs + tickMs, Math.min(quietUntilMs() + EARLY_MS, this.#lastMs + restMs));
    // After a pause, `dueMs` is in the past. It must stay there, or `catchUp` would take the pause for a rest.
    if (Math.abs(dueMs - this.#dueMs) >= EARLY_MS) this.#setTimer(dueMs, Math.max(1, Math.ceil(dueMs - nowMs)));
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = null;
  }

  #setTimer(dueMs: number, periodMs: number): void {
    this.#dueMs = dueMs;
    this.#cancel?.();
    this.#cancel = this.#clock.every(periodMs, () => this.#tick());
  }

  #tick(): void {
    this.catchUp();
    const nowMs = (this.#lastMs = this.#clock.nowMs());
    const lateMs = Math.max(0, nowMs - this.#dueMs);
    // The turn that follows this tick plans the next one.
    this.#dueMs = Infinity;
    this.#options.tick(nowMs, lateMs);
  }
}
