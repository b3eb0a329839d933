import { type KubernetesObject, V1MicroTime } from "@kubernetes/client-node";
import type { KubeClient } from "./client.ts";
import type { Clock } from "../../base/time/clock.ts";
import { tolerate } from "./kube-error.ts";
import type { ReasonName } from "../resource/reasons.ts";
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
  readonly reason: ReasonName;
  /** The action that was taken or refused, in CamelCase. */
  readonly action: string;
  readonly message: string;
  /**
   * The id and time of a one-off occurrence, such as an election. It gets one Event, however many replicas report it.
   */
  readonly once?: { readonly id: string; readonly atMs: number };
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
/**
 * One-off occurrences older than this are not reported. Kubernetes deletes Events after an hour by default, so an old
 * one could be reported twice.
 */
const MAX_AGE_MS = 30 * 60_000;
const MAX_SERIES = 1_000;
const MAX_PENDING = 256;
const MAX_PENDING_PER_NAMESPACE = 64;
const MAX_NOTE_CHARS = 1_000;
const CONTROLLER = "synod.dev/controller";

/**
 * Writes Kubernetes Events. They are for people only: an Event that cannot be written is dropped, and nothing waits for
 * it.
 */
export class EventRecorder {
  readonly #options: EventRecorderOptions;
  readonly #series = new Map<string, Series>();
  /** The writes in progress, each with its namespace. */
  readonly #pending = new Map<Promise<void>, string>();

  constructor(options: EventRecorderOptions) {
    this.#options = options;
  }

  record(regarding: Regarding, text: EventText): void {
    const own = [...this.#pending.values()].filter((namespace) => namespace === regarding.namespace);
    if (this.#pending.size >= MAX_PENDING || own.length >= MAX_PENDING_PER_NAMESPACE) return;
    if (text.once !== undefined && this.#options.clock.wallMs() - text.once.atMs > MAX_AGE_MS) return;
    const short = { ...text, message: text.message.slice(0, MAX_NOTE_CHARS) };
    const sent = (text.once === undefined ? this.#send(regarding, short) : this.#sendOnce(regarding, short))
      .catch(this.#options.onError)
      .finally(() => this.#pending.delete(sent));
    this.#pending.set(sent, regarding.namespace);
  }

  /** Resolves once all pending Events are written or dropped. */
  async flush(): Promise<void> {
    await Promise.all(this.#pending.keys());
  }

  async #sendOnce(regarding: Regarding, text: EventText): Promise<void> {
    await this.#options.client.create(this.#event(regarding, text)).catch(tolerate("alreadyExists"));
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
    { type, reason, action, message, once }: EventText,
  ): KubernetesObject & { metadata: { name: string } } {
    const { clock, identity } = this.#options;
    const { id, atMs } = once ?? { id: Math.floor(clock.random() * 0x1_0000_0000).toString(16), atMs: clock.wallMs() };
    const event = {
      apiVersion: apiVersionOf("Event"),
      kind: "Event",
      metadata: { name: `${regarding.name}.${Math.floor(atMs).toString(16)}${id}`, namespace: regarding.namespace },
      eventTime: this.#time(atMs),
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

  #time(atMs = this.#options.clock.wallMs()): string {
    return new V1MicroTime(atMs).toISOString();
  }

  #remember(key: string, series: Series): void {
    this.#series.delete(key);
    this.#series.set(key, series);
    const [oldest] = this.#series.keys();
    if (this.#series.size > MAX_SERIES && oldest !== undefined) this.#series.delete(oldest);
  }
}
