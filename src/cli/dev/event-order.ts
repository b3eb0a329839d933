import type { ServiceEvent } from "../../api/service.ts";

/** How long to buffer events, in milliseconds, in case earlier ones arrive late on another stream. */
const HOLD_MS = 60;

/**
 * Merges the event streams of all nodes in chronological order. All nodes run on this machine, so they share a clock.
 */
export class EventOrder {
  readonly #deliver: (events: readonly ServiceEvent[]) => void;
  #held: ServiceEvent[] = [];
  #timer: NodeJS.Timeout | null = null;

  constructor(deliver: (events: readonly ServiceEvent[]) => void) {
    this.#deliver = deliver;
  }

  add(event: ServiceEvent): void {
    this.#held.push(event);
    this.#timer ??= setTimeout(() => this.flush(), HOLD_MS);
  }

  /** Delivers the held events now. */
  flush(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    const events = this.#held.sort((a, b) => a.timeMs - b.timeMs);
    this.#held = [];
    if (events.length > 0) this.#deliver(events);
  }
}
