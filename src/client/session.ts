import { LIMITS } from "../base/limits.ts";
import { MAX_SESSION_WINDOW } from "../engine/state/session-limits.ts";
import type { RetryToken } from "../store/commands.ts";
import { DEFAULT_STATE_LIMITS } from "../store/limits.ts";

/**
 * The cluster refuses writes once a session's results and their steps reach `MAX_SESSION_WINDOW`. A refused write keeps
 * later ones unacknowledged, so it could time out. This bound leaves room for the largest transaction.
 */
const MAX_STEPS = MAX_SESSION_WINDOW - DEFAULT_STATE_LIMITS.sessionWindow - LIMITS.totalSteps.value;

/** The client's side of one session: assigns sequence numbers and tracks which ones are finished. */
export class Session {
  readonly id: number;
  readonly #window: number;
  /** The writes above `#acknowledged`, oldest first. `#allSteps` is the sum of their steps. */
  readonly #writes: { readonly steps: number; isFinished: boolean }[] = [];
  #allSteps = 0;
  /** All writes up to this one are finished. */
  #acknowledged = 0;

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

  /** The retry token of a new write. Call `finish` when the write has its result or is abandoned. */
  take(steps = 0): RetryToken & { readonly kind: "session" } {
    this.#writes.push({ steps, isFinished: false });
    this.#allSteps += steps;
    return this.tokenOf(this.#acknowledged + this.#writes.length);
  }

  /** The retry token of an unfinished write. It acknowledges all that it can by now. */
  tokenOf(sequence: number): RetryToken & { readonly kind: "session" } {
    return { kind: "session", session: this.id, sequence, acknowledged: this.#acknowledged };
  }

  finish(sequence: number): void {
    const write = this.#writes[sequence - this.#acknowledged - 1];
    if (write !== undefined) write.isFinished = true;
    while (this.#writes[0]?.isFinished === true) {
      this.#acknowledged += 1;
      this.#allSteps -= this.#writes[0].steps;
      this.#writes.shift();
    }
  }
}
