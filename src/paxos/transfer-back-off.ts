import type { MemberId } from "./ids.ts";

/** The longest wait before a leader may ask the same voter to take over again. */
const MAX_DELAY_MS = 80_000;

interface Delay {
  readonly ms: number;
  readonly untilMs: number;
}

/**
 * The voters that a leader asked to take over, and when it may ask them again. Proposals wait during a transfer, and a
 * voter that failed to take over is unlikely to succeed a moment later. So the delay doubles each time (rule 12,
 * leadership transfer).
 */
export class TransferBackOff {
  readonly #initialDelayMs: number;
  readonly #delays = new Map<MemberId, Delay>();

  constructor(initialDelayMs: number) {
    this.#initialDelayMs = initialDelayMs;
  }

  /**
   * Starts the backoff for `voter`. The delay resets to its initial value once the last delay has expired and the same
   * time has passed again without an attempt.
   */
  recordAttempt(voter: MemberId, nowMs: number): void {
    for (const [other, delay] of this.#delays) if (nowMs >= delay.untilMs + delay.ms) this.#delays.delete(other);
    const previous = this.#delays.get(voter);
    const ms = previous === undefined ? this.#initialDelayMs : Math.min(2 * previous.ms, MAX_DELAY_MS);
    this.#delays.set(voter, { ms, untilMs: nowMs + ms });
  }

  canAsk(voter: MemberId, nowMs: number): boolean {
    return nowMs >= (this.#delays.get(voter)?.untilMs ?? 0);
  }
}
