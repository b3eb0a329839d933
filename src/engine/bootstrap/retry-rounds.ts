import { assert } from "../../base/codec/assert.ts";

/** The pause between rounds doubles while nothing changes. It only limits the load: no timeout depends on it. */
const MIN_PAUSE_MS = 50;
const MAX_PAUSE_MS = 1_000;

export interface Pace {
  pause(ms: number): Promise<void>;
  /** Called after each round that leaves the member waiting. */
  onWait(reason: string): void;
}

/** Repeats a round, one at a time. A round returns why the member waits, or null after a step. */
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
