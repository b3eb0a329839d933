import { PROBE_MS } from "../../paxos/disk-stall.ts";
import type { Components } from "./components.ts";
import { TICKS_PER_IDLE_SAVE, TICKS_PER_SAVE } from "./disk/scrubber.ts";
import type { StateListener } from "./member-parts.ts";

/** How often a member checks its timeouts and snapshots. */
const SWEEP_MS = 50;
/** How often a member sends its peers its log report, disk status and health. */
const REPORT_MS = 1_000;
/**
 * Within this time after a member votes, its peers have saved how far its WAL reaches, and so can detect a rollback of
 * its disk. That takes one tick to report, `TICKS_PER_SAVE` to save, and one for late ticks and syncs.
 */
export const PROGRESS_SAVED_MS = (1 + TICKS_PER_SAVE.value + 1) * REPORT_MS;
/**
 * Like `PROGRESS_SAVED_MS`, for an idle cluster: peers can detect a restored copy of a data directory once the copy is
 * this old.
 */
export const IDLE_PROGRESS_SAVED_MS = PROBE_MS + (1 + TICKS_PER_IDLE_SAVE + 1) * REPORT_MS;

/** Runs the periodic work of a member's components. */
export class Sweeper {
  readonly #components: Components;
  readonly #listeners: readonly StateListener[];
  #sweptAtMs = 0;
  #reportedAtMs = 0;

  constructor(components: Components, listeners: readonly StateListener[]) {
    this.#components = components;
    this.#listeners = listeners;
  }

  /** The next time at which a component has periodic work, or requests to route. `Ticker` may skip ticks until then. */
  get dueMs(): number {
    const { admission, writes, reads, membership, snapshots, repair, time } = this.#components;
    if (writes.routable || reads.routable) return -Infinity;
    const open = admission.sizes.held + reads.held + membership.held;
    const hasOwnWork = open > 0 || snapshots.busy || repair.busy || time.busy;
    const isBusy = hasOwnWork || this.#listeners.some((listener) => listener.isBusy?.() === true);
    return Math.max(this.#sweptAtMs + SWEEP_MS, isBusy ? 0 : this.#reportedAtMs + REPORT_MS);
  }

  /** Advances the sweep schedule for a tick that `Ticker` skipped because no work was due. */
  passTick(nowMs: number): void {
    if (nowMs - this.#sweptAtMs >= SWEEP_MS) this.#sweptAtMs = nowMs;
  }

  tick(nowMs: number): void {
    if (nowMs - this.#sweptAtMs < SWEEP_MS) return;
    const { writes, reads, membership, snapshots } = this.#components;
    this.#sweptAtMs = nowMs;
    writes.expire();
    this.#components.time.tick();
    reads.expire();
    membership.tick();
    snapshots.tick();
    this.#components.repair.tick();
    for (const listener of this.#listeners) listener.sweep?.();
    if (nowMs - this.#reportedAtMs >= REPORT_MS) this.#report(nowMs);
  }

  #report(nowMs: number): void {
    const { forks, health, space, upgrade, memory, latency } = this.#components;
    this.#reportedAtMs = nowMs;
    for (const listener of this.#listeners) listener.everySecond?.();
    forks.tick();
    this.#components.states?.tick();
    health.tick();
    space.tick();
    upgrade.advance();
    memory.tick();
    latency.tick();
    this.#components.scrubber.tick();
  }
}
