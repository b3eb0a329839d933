import { EitherSignal } from "../../base/time/abort-signals.ts";
import { type Clock, pause } from "../../base/time/clock.ts";

/** The pause grows while a key's updates have more conflicts than this, and shrinks while they have fewer. */
const TOLERATED_CONFLICTS = 1.25;
const FACTOR = 1.25;
const MAX_STEPS = 3;
const MAX_PAUSE_MS = 2_500;
/** An update can also be slow for other reasons, such as a failover. So its conflicts limit the pause that it causes. */
const MAX_MS_PER_CONFLICT = 250;

interface Pace {
  readonly pauseMs: number;
  readonly endedMs: number;
  /** The revision of this client's last update. */
  readonly written: number;
}

/** The revision of the value that an update replaced, and that of its own write. */
interface Revisions {
  readonly read: number;
  readonly written: number;
}

/**
 * Makes a client pause between its updates of a contended key. If only the losers of a conflict waited, they would have
 * to wait long to save attempts, and could starve. With this, most writers rest, and the few others retry soon.
 */
export class UpdatePacer {
  /** By key, with the oldest first. */
  readonly #paces = new Map<string, Pace>();
  readonly #pauses = new Map<string, { readonly cut: EitherSignal; readonly over: Promise<void> }>();

  /**
   * Waits for at most `maxMs` before an update. A further update of the key ends the pause, because it may have less
   * time. Both then go on in the order of their calls.
   */
  pause(key: string, maxMs: number, clock: Clock, signal: AbortSignal): Promise<void> {
    const current = this.#pauses.get(key);
    current?.cut.abort();
    const waitMs = Math.min(maxMs, this.waitMs(key, clock.nowMs(), clock.random()));
    if (current !== undefined || waitMs === 0) return current?.over ?? Promise.resolve();
    const cut = new EitherSignal(signal);
    const over = pause(clock, waitMs, cut.signal).then(() => {
      cut.end();
      this.#pauses.delete(key);
    });
    this.#pauses.set(key, { cut, over });
    return over;
  }

  /** How long an update of the key should wait. `random` is in [0, 1). */
  waitMs(key: string, nowMs: number, random: number): number {
    const pace = this.#paces.get(key);
    return pace === undefined ? 0 : Math.max(0, pace.endedMs + pace.pauseMs * (1 - random / 2) - nowMs);
  }

  /** Notes an update whose first attempt began at `startMs`. */
  succeeded(key: string, conflicts: number, startMs: number, nowMs: number, { read, written }: Revisions): void {
    for (const [each, { endedMs }] of this.#paces) {
      if (startMs - endedMs < 2 * MAX_PAUSE_MS) break;
      this.#paces.delete(each);
    }
    const excess = Math.min(MAX_STEPS, conflicts - TOLERATED_CONFLICTS);
    const last = this.#paces.get(key);
    // If nobody else wrote the key since this client's last update, the contention is over.
    const scaledMs = last === undefined || last.written === read ? 0 : last.pauseMs * FACTOR ** excess;
    const leastMs = excess > 0 ? Math.min((nowMs - startMs) / 2, conflicts * MAX_MS_PER_CONFLICT) : 0;
    const pauseMs = Math.min(MAX_PAUSE_MS, Math.max(scaledMs, leastMs));
    this.#paces.delete(key);
    if (pauseMs >= 1) this.#paces.set(key, { pauseMs, endedMs: nowMs, written });
  }
}
