import type { SynodError } from "../../base/errors/synod-error.ts";
import type { ClientConnection } from "../connection.ts";
import type { Clock } from "../../base/time/clock.ts";
import type { WatchOptions } from "../../api/watch-messages.ts";
import type { ChangeBatch, HistoryPosition } from "../../store/watch-types.ts";
import { backOffMs } from "../../base/time/back-off.ts";

/** The pause after a watch has ended with an error. */
const BACK_OFF = { firstMs: 10, mostMs: 500 };
/** The longer back-off for a watch that a member has no room for, because frequent retries would add to its load. */
const BUSY_BACK_OFF = { ...BACK_OFF, mostMs: 10_000 };
/** Warn when a watch has failed this often in a row. That takes about three seconds, much longer than an election. */
const WARN_AT_FAILURE = 12;

/** The part of the client that its watches use. */
export interface WatchHost {
  readonly clock: Clock;
  warn(error: SynodError): void;
  /** Throws `SYNOD_ERR_BUSY` if the client has too many watches. */
  checkRoom(): void;
  /** Counts a watch, and keeps the process alive, until the returned function is called. */
  add(subscription: Subscription): () => void;
  /** Calls `subscription.attach` as soon as there is a connection. */
  connect(subscription: Subscription): void;
  /** A member ended a watch. If it has stopped serving, the client fails over to another one. */
  endedBy(connection: ClientConnection, error: SynodError): void;
}

export interface SubscriptionEvents {
  /** Whether the watch waits at the quota `maxWatches` from its start, and warns at once, instead of failing. */
  readonly waitsForRoom: boolean;
  /** No change from this position on is missed. Called each time that the watch begins on a member. */
  begun(from: HistoryPosition): void;
  /** No changes arrive until the next `begun`, if there is one. */
  interrupted(): void;
  /** Delivers a batch of changes. Keys and values are views into the received message. */
  changes(batch: ChangeBatch): void;
  /** The watch cannot continue on any member. */
  failed(error: SynodError): void;
}

/**
 * One watch, on whichever member is reachable. If the connection breaks, or the member ends the watch, it continues
 * elsewhere exactly where it was (rule 24, watches without gaps).
 */
export class Subscription {
  readonly #host: WatchHost;
  readonly #options: WatchOptions;
  readonly #events: SubscriptionEvents;
  readonly #remove: () => void;
  /** The position to resume from. */
  #next: HistoryPosition | null;
  #state: "idle" | "watching" | "waiting" | "stopped" | "closed" = "idle";
  #failures = 0;
  #hasBegun = false;
  #hasWarned = false;
  /** Cancels the watch on its member, or the pending retry. */
  #cancel: () => void = () => {};

  constructor(host: WatchHost, options: WatchOptions, events: SubscriptionEvents) {
    this.#host = host;
    this.#options = options;
    this.#events = events;
    this.#next = options.from;
    this.#remove = host.add(this);
    host.connect(this);
    if (this.#state === "idle") events.interrupted();
  }

  /** Whether the watch must continue from a revision, which means nothing in another cluster. */
  get hasPosition(): boolean {
    return this.#next !== null;
  }

  /** Starts the watch on this connection, unless the watch was stopped meanwhile. */
  attach(connection: ClientConnection): void {
    if (this.#state !== "idle") return;
    this.#state = "watching";
    this.#cancel = connection.watch(
      { ...this.#options, from: this.#next },
      {
        begun: (from) => {
          this.#next ??= from;
          this.#failures = 0;
          this.#hasBegun = true;
          this.#hasWarned = false;
          this.#events.begun(from);
        },
        changes: (batch) => {
          this.#next = batch.next;
          this.#events.changes(batch);
        },
        ended: (error) => this.#ended(connection, error),
      },
    );
  }

  /** Receives nothing more until `start`. The watch then continues after the last change that it received. */
  stop(): void {
    this.#cancel();
    this.#state = "stopped";
    this.#events.interrupted();
  }

  close(): void {
    if (this.#state === "closed") return;
    this.#cancel();
    this.#state = "closed";
    this.#remove();
    this.#events.interrupted();
  }

  start(): void {
    if (this.#state !== "stopped") return;
    this.#state = "idle";
    this.#host.connect(this);
  }

  /** Fails a watch that waits for a connection, because members deny access. */
  deny(error: SynodError): void {
    if (this.#state === "idle") this.fail(error);
  }

  fail(error: SynodError): void {
    this.close();
    this.#events.failed(error);
  }

  #ended(connection: ClientConnection, error: SynodError): void {
    this.#events.interrupted();
    // A watch that has begun also retries after a quota error. Each member counts the quota separately, so a failover
    // can exceed it although nobody has added a watch.
    const { waitsForRoom } = this.#events;
    const isAtQuota = error.code === "SYNOD_ERR_QUOTA";
    const lacksRoom = error.code === "SYNOD_ERR_BUSY" || (isAtQuota && (this.#hasBegun || waitsForRoom));
    if (!lacksRoom && !error.kind.retryable && error.code !== "SYNOD_ERR_FENCED") {
      this.#state = "stopped";
      return this.#events.failed(error);
    }
    this.#state = "waiting";
    const bounds = lacksRoom ? BUSY_BACK_OFF : BACK_OFF;
    this.#failures += 1;
    const deservesWarning = this.#failures >= WARN_AT_FAILURE || (isAtQuota && waitsForRoom);
    if (deservesWarning && !this.#hasWarned) this.#host.warn(error);
    this.#hasWarned ||= deservesWarning;
    this.#cancel = this.#host.clock.schedule(backOffMs(bounds, this.#failures, this.#host.clock.random()), () => {
      this.#state = "idle";
      this.#host.connect(this);
    });
    this.#host.endedBy(connection, error);
  }
}
