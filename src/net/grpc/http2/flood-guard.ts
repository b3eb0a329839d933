import { ConnectionError, ErrorCode } from "./frames.ts";
import { MAX_STREAMS } from "./settings.ts";

/** Enough to cancel all open calls at once. */
const BURST = 2 * MAX_STREAMS;
const PER_SECOND = 5000;
/** A client may react to a response with a ping, two window updates and a reset. */
const PER_RESPONSE = 4;

/** Limits the frames that cause work but carry no request: pings, settings, resets, empty frames and so on. */
export class FloodGuard {
  #allowed = BURST;

  count(frames = 1): void {
    this.#allowed -= frames;
  }

  /** Throws a `ConnectionError` if the client has sent too many of these frames. */
  check(): void {
    if (this.#allowed < 0)
      throw new ConnectionError(ErrorCode.enhanceYourCalm, "Too many control frames or cancelled requests.");
  }

  responded(): void {
    this.#allowed = Math.min(BURST, this.#allowed + PER_RESPONSE);
  }

  /** Call this every second. */
  tick(): void {
    this.#allowed = Math.min(BURST, this.#allowed + PER_SECOND);
  }
}
