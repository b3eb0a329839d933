import { performance } from "node:perf_hooks";

/** The share of its time that a member may spend waiting for a CPU before heavy work has to rest. */
const WAITING_SHARE = 1 / 20;
/**
 * The cap on `#excessMs`, in both directions. A short wait for the CPU thus causes no rest, and a long one is soon
 * forgotten. It also hides the coarse resolution of the CPU clock.
 */
const TOLERANCE_MS = 20;
/** The longest rest. Heavy work runs for one turn of the event loop after each rest, so it never starves. */
export const MAX_REST_MS = 24;
/** A cluster that has not been written to for this long is idle. */
const IDLE_AFTER_MS = 1_000;

export interface CpuMeter {
  nowMs(): number;
  /** How long the event loop has had work but no CPU, since the process began. */
  waitedMs(): number;
}

/**
 * Decides when heavy work rests. Short time slices are not enough if the member shares its cores or has a CPU limit: a
 * busy process then waits for the kernel in each step of a commit, while an idle one runs as soon as a message
 * arrives.
 */
export class Throttle {
  readonly #revisions = new Set<() => number>();
  readonly #meter: CpuMeter;
  #last = { nowMs: -Infinity, waitedMs: 0, revision: 0 };
  #writtenAtMs = -Infinity;
  /** How much longer the process has recently waited for a CPU than `WAITING_SHARE` allows. */
  #excessMs = 0;

  constructor(meter: CpuMeter) {
    this.#meter = meter;
  }

  /**
   * Registers a store whose writes heavy work must not slow down. A rising `revision` shows that the store takes
   * writes. Returns a function that unregisters it.
   */
  protect(revision: () => number): () => void {
    this.#revisions.add(revision);
    return () => void this.#revisions.delete(revision);
  }

  /**
   * How long heavy work must rest now. Call this after heavy work has run. It returns 0 while the member gets all the
   * CPU time that it wants, or nobody writes.
   */
  restMs(): number {
    const last = this.#last;
    const now = { nowMs: this.#meter.nowMs(), waitedMs: this.#meter.waitedMs(), revision: 0 };
    for (const revision of this.#revisions) now.revision += revision();
    this.#last = now;
    const elapsedMs = now.nowMs - last.nowMs;
    const excessMs = this.#excessMs + now.waitedMs - last.waitedMs - elapsedMs * WAITING_SHARE;
    // Start over if the last measurement of CPU waiting is too old to say anything about the present.
    const isFresh = elapsedMs < IDLE_AFTER_MS;
    this.#excessMs = isFresh ? Math.min(Math.max(excessMs, -TOLERANCE_MS), TOLERANCE_MS) : -TOLERANCE_MS;
    if (isFresh && now.revision !== last.revision) this.#writtenAtMs = now.nowMs;
    if (this.#excessMs <= 0 || now.nowMs - this.#writtenAtMs > IDLE_AFTER_MS) return 0;
    return Math.min(this.#excessMs / WAITING_SHARE, MAX_REST_MS);
  }
}

/** The throttle of this process. */
export const throttle = new Throttle({
  nowMs: () => performance.now(),
  waitedMs() {
    const { user, system } = process.threadCpuUsage();
    return performance.eventLoopUtilization().active - (user + system) / 1_000;
  },
});
