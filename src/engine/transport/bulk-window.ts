import type { Timers } from "../../base/time/clock.ts";

/**
 * A ping is sent after each this many bytes, so that its pong confirms their arrival. It is also the smallest frame of
 * bulk data: 26 ms at 20 Mbit/s.
 */
const BYTES_PER_PING = 64 * 1024;
/**
 * The smallest window (the limit on unconfirmed bytes). It spans two pings, so a full window always has a pong on its
 * way that will reopen it.
 */
const MIN_BYTES = 2 * BYTES_PER_PING;
const MAX_BYTES = 32 * 1024 * 1024;
/**
 * The window is sized to what the link delivers in two idle round trips plus `SLACK_MS`, or in `MAX_HORIZON_MS` if that
 * is shorter.
 */
const SLACK_MS = 50;
const MAX_HORIZON_MS = 700;
/**
 * One measurement raises the window to at most this multiple of the bytes in flight, because a small transfer does not
 * show how the link handles a large one.
 */
const MAX_GROWTH = 4;
/** How long the measurements of the window and of the idle round trip stay valid. */
const WINDOW_LIFE_MS = 1_000;
const IDLE_ROUND_TRIP_LIFE_MS = 5_000;
/** The most unanswered pings, in case a peer reads but never sends a pong. This many cover the largest window. */
const MAX_PINGS = 2 * (MAX_BYTES / BYTES_PER_PING);

interface Ping {
  /** The payload of the ping. */
  readonly text: string;
  /** All bytes sent before the ping, and those of them that were unconfirmed then. */
  readonly sentBytes: number;
  readonly inFlightBytes: number;
  readonly windowBytes: number;
  readonly atMs: number;
}

/**
 * Limits the bulk data that is in the kernel's buffers and in the network, where no urgent message can overtake it. The
 * kernel would take megabytes, which are seconds on a slow link. A ping marks a place in the stream, and its pong
 * confirms that everything before it has arrived. The window follows the rate that these confirmations show.
 */
export class BulkWindow {
  readonly #clock: Pick<Timers, "nowMs">;
  readonly #pings: Ping[] = [];
  #sentBytes = 0;
  #pingedBytes = 0;
  #confirmedBytes = 0;
  #bytes = MIN_BYTES;
  #measuredAtMs = -Infinity;
  #idleRoundTripMs = Infinity;
  #idleMeasuredAtMs = -Infinity;

  constructor(clock: Pick<Timers, "nowMs">) {
    this.#clock = clock;
  }

  /** How many bytes of bulk data the next frame may carry: 0, or at least 64 KiB. */
  get roomBytes(): number {
    const isStale = this.#bytes > MIN_BYTES && this.#pings.length === 0 && this.#isOld(this.#clock.nowMs());
    if (isStale) this.#bytes = MIN_BYTES;
    const room = this.#bytes - (this.#sentBytes - this.#confirmedBytes);
    return room > 0 ? Math.max(room, BYTES_PER_PING) : 0;
  }

  #isOld(nowMs: number): boolean {
    return nowMs - this.#measuredAtMs > WINDOW_LIFE_MS;
  }

  /** A frame was sent. Returns the payload of a ping that must follow it; null if none is due. */
  sent(bytes: number): string | null {
    this.#sentBytes += bytes;
    const sentBytes = this.#sentBytes;
    if (sentBytes - this.#pingedBytes < BYTES_PER_PING || this.#pings.length >= MAX_PINGS) return null;
    this.#pingedBytes = sentBytes;
    const text = `@${sentBytes}`;
    this.#pings.push({
      text,
      sentBytes,
      inFlightBytes: sentBytes - this.#confirmedBytes,
      windowBytes: this.#bytes,
      atMs: this.#clock.nowMs(),
    });
    return text;
  }

  /** A pong arrived. It also confirms earlier pings. Returns false if `text` belongs to none of these pings. */
  confirm(text: string): boolean {
    const index = this.#pings.findIndex((ping) => ping.text === text);
    const ping = this.#pings.splice(0, index + 1).at(-1);
    if (ping === undefined) return false;
    this.#confirmedBytes = ping.sentBytes;
    this.#measure(ping);
    return true;
  }

  #measure({ inFlightBytes, windowBytes, atMs }: Ping): void {
    const nowMs = this.#clock.nowMs();
    const roundTripMs = Math.max(nowMs - atMs, 1);
    // The idle round trip is the lowest one seen. An old value may also be raised, but only while little is in flight.
    // If the network has become slower, the window shrinks until that is the case.
    const renews =
      inFlightBytes <= MIN_BYTES + BYTES_PER_PING && nowMs - this.#idleMeasuredAtMs > IDLE_ROUND_TRIP_LIFE_MS;
    if (renews || roundTripMs < this.#idleRoundTripMs) {
      this.#idleRoundTripMs = roundTripMs;
      this.#idleMeasuredAtMs = nowMs;
    }
    const horizonMs = Math.min(2 * this.#idleRoundTripMs + SLACK_MS, MAX_HORIZON_MS);
    const growth = Math.min(MAX_GROWTH, horizonMs / roundTripMs);
    // The new window is the bytes in flight times `growth`. When shrinking, cap those bytes at the old window, because
    // the last frame may exceed it and would cancel the reduction.
    const bytes = Math.floor(growth * (growth < 1 ? Math.min(inFlightBytes, windowBytes) : inFlightBytes));
    // Do not shrink a recently measured window if the pong came quickly: the estimate is low only because little was
    // sent.
    if (bytes < this.#bytes && roundTripMs <= horizonMs && !this.#isOld(nowMs)) return;
    this.#bytes = Math.min(MAX_BYTES, Math.max(MIN_BYTES, bytes));
    this.#measuredAtMs = nowMs;
  }
}
