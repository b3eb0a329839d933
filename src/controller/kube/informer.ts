import type { KubernetesObject } from "@kubernetes/client-node";
import { backOffMs } from "../../base/time/back-off.ts";
import type { KubeClient, ListQuery, WatchEvent } from "./client.ts";
import { type Clock, pause } from "../../base/time/clock.ts";
import { isOutcome } from "./kube-error.ts";
import type { Place } from "./resources.ts";

export interface InformerOptions<Kept> {
  readonly client: Pick<KubeClient, "list" | "watch">;
  readonly clock: Clock;
  /** The kind to watch, in one namespace or in all. */
  readonly place: Place;
  readonly query?: ListQuery;
  /** Extracts the part of an object to keep in memory. */
  readonly keep: (object: KubernetesObject) => Kept;
  /** Called when an object is created, changed or deleted. Exceptions only go to `onError`. */
  readonly onChange: (kept: Kept, change: "set" | "deleted") => void;
  readonly onError: (error: unknown) => void;
  /** The interval between full relists when no error forces one, in milliseconds. */
  readonly relistMs?: number;
}

/** How often to list all objects again, to pick up changes that a watch may have missed. */
const RELIST_MS = 5 * 60_000;
/** A watch ends after this time, so a dead connection is noticed. The next watch continues from there. */
const WATCH_SECONDS = 120;
const BACK_OFF = { firstMs: 200, mostMs: 10_000 };
/**
 * A watch that ends sooner than this counts as a failure. Otherwise a server that closes watches at once would be
 * polled in a tight loop.
 */
const SHORT_WATCH_MS = 1_000;

interface Entry<Kept> {
  readonly uid: string;
  readonly version: string;
  readonly kept: Kept;
}

/**
 * Keeps a local copy of all objects of one kind. It lists them, watches for changes, and recovers from every error with
 * a back-off until it is stopped. Changes that happen while no watch is open, including deletions, are found by the
 * next list.
 */
export class Informer<Kept> {
  readonly #options: InformerOptions<Kept>;
  readonly #stop = new AbortController();
  readonly #synced = Promise.withResolvers<void>();
  #entries = new Map<string, Entry<Kept>>();
  #running: Promise<void> | null = null;
  #failures = 0;
  #version = "";

  constructor(options: InformerOptions<Kept>) {
    this.#options = options;
  }

  /** Resolves after the first complete list. Never resolves if the informer is stopped before then. */
  get synced(): Promise<void> {
    return this.#synced.promise;
  }

  values(): Kept[] {
    return [...this.#entries.values()].map(({ kept }) => kept);
  }

  start(): void {
    this.#running ??= this.#run();
  }

  /** Stops for good. Once this resolves, there are no more requests or callbacks. */
  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#running;
  }

  async #run(): Promise<void> {
    const { clock, relistMs = RELIST_MS } = this.#options;
    const { signal } = this.#stop;
    while (!signal.aborted) {
      if (!(await this.#attempt(() => this.#list()))) continue;
      this.#synced.resolve();
      const relistAt = clock.nowMs() + relistMs;
      while (!signal.aborted && this.#version !== "" && clock.nowMs() < relistAt)
        await this.#attempt(() => this.#watch());
    }
  }

  /** Runs a list or a watch, and returns whether it succeeded. After a failure, it first waits out the back-off. */
  async #attempt(what: () => Promise<void>): Promise<boolean> {
    const { clock, onError } = this.#options;
    try {
      await what();
      return true;
    } catch (error) {
      if (this.#stop.signal.aborted) return false;
      // "gone" means that our resource version is too old to watch from. That is normal: clear it to force a new list.
      if (isOutcome(error, "gone")) this.#version = "";
      else onError(error);
      this.#failures += 1;
      await pause(clock, backOffMs(BACK_OFF, this.#failures, clock.random()), this.#stop.signal);
      return false;
    }
  }

  async #list(): Promise<void> {
    const { client, place, query } = this.#options;
    const present = new Set<string>();
    // Process objects as they arrive and return empty placeholders, because the whole list may not fit in memory.
    const { resourceVersion } = await client.list(place, query, (object) => {
      present.add(keyOf(object));
      if (!this.#stop.signal.aborted) this.#set(object);
      return {};
    });
    if (this.#stop.signal.aborted) return;
    for (const [key, { kept }] of this.#entries) if (!present.has(key)) this.#remove(key, kept);
    this.#version = resourceVersion;
  }

  async #watch(): Promise<void> {
    const { client, clock, place, query } = this.#options;
    const { signal } = this.#stop;
    const startedAt = clock.nowMs();
    await client.watch(place, {
      resourceVersion: this.#version,
      seconds: WATCH_SECONDS,
      signal,
      onEvent: (event) => this.#take(event),
      ...query,
    });
    if (signal.aborted || clock.nowMs() - startedAt >= SHORT_WATCH_MS) return;
    this.#failures += 1;
    await pause(clock, backOffMs(BACK_OFF, this.#failures, clock.random()), signal);
  }

  #take({ type, object }: WatchEvent): void {
    if (this.#stop.signal.aborted) return;
    this.#failures = 0;
    this.#version = object.metadata?.resourceVersion ?? this.#version;
    if (type === "ADDED" || type === "MODIFIED") this.#set(object);
    else if (type === "DELETED") this.#remove(keyOf(object), this.#options.keep(object));
  }

  #set(object: KubernetesObject): void {
    const key = keyOf(object);
    const { resourceVersion: version = "", uid = "" } = object.metadata ?? {};
    const present = this.#entries.get(key);
    if (version !== "" && present?.version === version) return;
    // The object was deleted and recreated while no watch was open. Report both.
    if (present !== undefined && present.uid !== uid) this.#remove(key, present.kept);
    const kept = this.#options.keep(object);
    this.#entries.set(key, { uid, version, kept });
    this.#report(kept, "set");
  }

  #remove(key: string, kept: Kept): void {
    this.#entries.delete(key);
    this.#report(kept, "deleted");
  }

  #report(kept: Kept, change: "set" | "deleted"): void {
    try {
      this.#options.onChange(kept, change);
    } catch (error) {
      this.#options.onError(error);
    }
  }
}

function keyOf({ metadata }: KubernetesObject): string {
  return `${metadata?.namespace ?? ""}/${metadata?.name ?? ""}`;
}
