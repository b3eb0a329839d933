import { LIMITS } from "../base/limits.ts";
import { MAX_SESSION_WINDOW } from "../engine/state/deduplication/session-limits.ts";
import type { RetryToken } from "../store/commands.ts";
import { DEFAULT_STATE_LIMITS } from "../store/limits.ts";

/**
 * The most transaction steps that a session leaves unacknowledged. The cluster refuses writes once a session's results
 * and their steps reach `MAX_SESSION_WINDOW`, so this bound leaves room for one more transaction of the largest size.
 */
const MAX_STEPS = MAX_SESSION_WINDOW - DEFAULT_STATE_LIMITS.sessionWindow - LIMITS.totalSteps.value;
/**
 * The most write results and transaction steps that an idle client leaves unacknowledged, and so in the cluster's
 * memory. Even if all sessions leave this many, they stay within one client's share of `LIMITS.sessionResults`.
 */
const MAX_IDLE_RESULTS = 16;

/** The client's side of one session: assigns sequence numbers and tracks which ones are finished. */
export class Session {
  readonly id: number;
  readonly #window: number;
  /** The writes above `#acknowledged`, oldest first. `#allSteps` is the sum of their steps. */
  readonly #writes: { readonly steps: number; isFinished: boolean; onAcknowledged?: (() => void)[] }[] = [];
  #allSteps = 0;
  /** All writes up to this one are finished. */
  #acknowledged = 0;
  /**
   * The finished writes, and their steps, that no retry token has acknowledged yet. The cluster still keeps their
   * results.
   */
  readonly #unreported = { writes: 0, steps: 0 };

  /** `window` is how many writes may be under way at once. */
  constructor(id: number, window = DEFAULT_STATE_LIMITS.sessionWindow) {
    this.id = id;
    this.#window = window;
  }

  /** False while the next write would be too far ahead of the oldest unfinished one, outside the session's window. */
  get hasRoom(): boolean {
    return this.#writes.length < this.#window && this.#allSteps < MAX_STEPS;
  }

  get isIdle(): boolean {
    return this.#writes.length === 0;
  }

  /** Whether a burst of writes has ended and left many results in the cluster. A single write is no burst. */
  get hasEndedBurst(): boolean {
    const { writes, steps } = this.#unreported;
    return this.isIdle && writes > 1 && writes + steps > MAX_IDLE_RESULTS;
  }

  /** Resolves once the next retry token acknowledges all writes that have a sequence number now. */
  async allFinished(): Promise<void> {
    const last = this.#writes.at(-1);
    if (last !== undefined) await new Promise<void>((resolve) => (last.onAcknowledged ??= []).push(resolve));
  }

  /** The retry token of a new write. Call `finish` when the write has its result or is abandoned. */
  take(steps = 0): RetryToken & { readonly kind: "session" } {
    this.#writes.push({ steps, isFinished: false });
    this.#allSteps += steps;
    return this.tokenOf(this.#acknowledged + this.#writes.length);
  }

  /** The retry token of an unfinished write. It also acknowledges the writes before the oldest unfinished one. */
  tokenOf(sequence: number): RetryToken & { readonly kind: "session" } {
    this.#unreported.writes = this.#unreported.steps = 0;
    return { kind: "session", session: this.id, sequence, acknowledged: this.#acknowledged };
  }

  finish(sequence: number): void {
    const write = this.#writes[sequence - this.#acknowledged - 1];
    if (write !== undefined) write.isFinished = true;
    while (this.#writes[0]?.isFinished === true) {
      const { steps, onAcknowledged } = this.#writes[0];
      this.#writes.shift();
      this.#acknowledged += 1;
      this.#allSteps -= steps;
      this.#unreported.writes += 1;
      this.#unreported.steps += steps;
      onAcknowledged?.forEach((resolve) => resolve());
    }
  }
}
