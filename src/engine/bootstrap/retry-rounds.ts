import { assert } from "../../base/codec/assert.ts";

/**
 * The first pause between attempts to bootstrap, join or restore. It doubles while the reason for waiting stays the
 * same. It only limits the load: no timeout depends on it.
 */
const MIN_PAUSE_MS = 50;
const MAX_PAUSE_MS = 1_000;

export interface Pace {
  pause(ms: number): Promise<void>;
  /** Called after each round that leaves the member waiting. */
  onWait(reason: string): void;
}

/**
 * The retry loop for bootstrapping, joining or restoring a cluster. Each attempt (a round) returns why the member must
 * wait, or null if it made progress.
 */
export class Rounds {
  #waiting: string | null = null;
  #running = false;

  get status(): { readonly waiting?: string } {
    return this.#waiting === null ? {} : { waiting: this.#waiting };
  }

  /** Repeats `round` with backoff while `goesOn` returns true. An error from `round` becomes the reason for waiting. */
  async run(pace: Pace, goesOn: () => boolean, round: () => Promise<string | null>): Promise<void> {
    assert(!this.#running, "rounds never overlap");
    this.#running = true;
    let pauseMs = MIN_PAUSE_MS;
    while (goesOn()) {
      const reason = await round().catch((error: Error) => `Its last attempt failed: ${error.message}`);
      if (!goesOn()) break;
      pauseMs = reason === this.#waiting ? Math.min(2 * pauseMs, MAX_PAUSE_MS) : MIN_PAUSE_MS;
      this.#waiting = reason;
      if (reason !== null) pace.onWait(reason);
      await pace.pause(pauseMs);
    }
    this.#running = false;
    this.#waiting = null;
  }
}
