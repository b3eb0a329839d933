import type { ServiceEvent } from "../../api/service.ts";
import { continueAfter } from "../../engine/state/new-cluster-numbers.ts";

const DEFAULT_CAPACITY = 512;

type Listener = (event: ServiceEvent) => void;

/** The latest events of a member, and the listeners that follow them. */
export class RecentEvents {
  readonly #capacity: number;
  readonly #member: string;
  readonly #nowMs: () => number;
  readonly #listeners = new Set<Listener>();
  #events: ServiceEvent[] = [];
  #nextId: number;

  /**
   * `nowMs` is the wall clock. The first id comes from it, so that ids keep increasing after a restart.
   */
  constructor(member: string, nowMs: () => number, capacity = DEFAULT_CAPACITY) {
    this.#member = member;
    this.#nowMs = nowMs;
    this.#capacity = capacity;
    this.#nextId = continueAfter(0, nowMs());
  }

  /** Stores an event and passes it to all listeners. */
  publish(type: string, fields: Readonly<Record<string, unknown>> = {}): ServiceEvent {
    const event = { ...fields, id: this.#nextId++, timeMs: this.#nowMs(), memberName: this.#member, type };
    this.#events.push(event);
    if (this.#events.length >= this.#capacity * 2) this.#events = this.#kept();
    for (const listener of [...this.#listeners]) listener(event);
    return event;
  }

  /** See `Service.events`. */
  follow(listener: Listener, afterId?: number): () => void {
    if (afterId !== undefined) {
      for (const event of this.#kept()) if (event.id > afterId) listener(event);
    }
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** The newest `capacity` events. `#events` may hold twice as many, so that it need not be trimmed on every event. */
  #kept(): ServiceEvent[] {
    return this.#events.slice(-this.#capacity);
  }
}
