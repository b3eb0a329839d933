import { type KubernetesObject, V1MicroTime } from "@kubernetes/client-node";
import type { KubeClient } from "./client.ts";
import type { Clock } from "../../base/time/clock.ts";
import { apiVersionOf } from "./resources.ts";

/** The object that an Event is about. `kubectl describe` finds Events by its uid. */
export interface Regarding {
  readonly apiVersion: string;
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
}

export interface EventText {
  readonly type: "Normal" | "Warning";
  /** The reason for the Event, in CamelCase. */
  readonly reason: string;
  /** The action that was taken or refused, in CamelCase. */
  readonly action: string;
  readonly message: string;
}

export interface EventRecorderOptions {
  readonly client: Pick<KubeClient, "create" | "patch">;
  readonly clock: Clock;
  /** Identifies this process. */
  readonly identity: string;
  readonly onError: (error: unknown) => void;
}

interface Series {
  readonly eventName: string;
  readonly namespace: string;
  count: number;
  lastMs: number;
}

/** Events with the same text within this time are counted as one series. */
const SERIES_MS = 10 * 60_000;
const MAX_SERIES = 1_000;
const MAX_PENDING = 64;
const MAX_NOTE_CHARS = 1_000;
const CONTROLLER = "synod.dev/controller";

/**
 * Writes Kubernetes Events. They are for people only: an Event that cannot be written is dropped, and nothing waits for
 * it.
 */
export class EventRecorder {
  readonly #options: EventRecorderOptions;
  readonly #series = new Map<string, Series>();
  readonly #pending = new Set<Promise<void>>();

  constructor(options: EventRecorderOptions) {
    this.#options = options;
  }

  record(regarding: Regarding, text: EventText): void {
    if (this.#pending.size >= MAX_PENDING) return;
    const sent = this.#send(regarding, { ...text, message: text.message.slice(0, MAX_NOTE_CHARS) })
      .catch(this.#options.onError)
      .finally(() => this.#pending.delete(sent));
    this.#pending.add(sent);
  }

  /** Resolves once all pending Events are written or dropped. */
  async flush(): Promise<void> {
    await Promise.all(this.#pending);
  }

  async #send(regarding: Regarding, text: EventText): Promise<void> {
    const { client, clock } = this.#options;
    const key = JSON.stringify([regarding.uid, text.reason, text.action, text.message]);
    const known = this.#series.get(key);
    const nowMs = clock.nowMs();
    if (known !== undefined && nowMs - known.lastMs < SERIES_MS) {
      known.count += 1;
      known.lastMs = nowMs;
      const series = { count: known.count, lastObservedTime: this.#time() };
      await client.patch({ kind: "Event", namespace: known.namespace, name: known.eventName }, { series });
      return;
    }
    const event = this.#event(regarding, text);
    this.#remember(key, { eventName: event.metadata.name, namespace: regarding.namespace, count: 1, lastMs: nowMs });
    await client.create(event);
  }

  #event(
    regarding: Regarding,
    { type, reason, action, message }: EventText,
  ): KubernetesObject & { metadata: { name: string } } {
    const { clock, identity } = this.#options;
    const unique = `${Math.floor(clock.wallMs()).toString(16)}${Math.floor(clock.random() * 0x1_0000_0000).toString(16)}`;
    const event = {
      apiVersion: apiVersionOf("Event"),
      kind: "Event",
      metadata: { name: `${regarding.name}.${unique}`, namespace: regarding.namespace },
      eventTime: this.#time(),
      reportingController: CONTROLLER,
      reportingInstance: identity.slice(0, 128),
      type,
      reason,
      action,
      note: message,
      regarding,
    };
    return event;
  }

  #time(): string {
    return new V1MicroTime(this.#options.clock.wallMs()).toISOString();
  }

  #remember(key: string, series: Series): void {
    this.#series.delete(key);
    this.#series.set(key, series);
    const [oldest] = this.#series.keys();
    if (this.#series.size > MAX_SERIES && oldest !== undefined) this.#series.delete(oldest);
  }
}
