import { setTimeout as pause } from "node:timers/promises";
import type { KubernetesObject } from "@kubernetes/client-node";
import type { Api, List } from "./api.ts";

const RESUME_AFTER_MS = 200;

/** A local copy of one collection of objects. It lists them, then watches, and starts over when the watch ends. */
export class Mirror<T extends KubernetesObject = KubernetesObject> {
  readonly #api: Api;
  readonly #path: string;
  readonly #onChange: () => void;
  readonly #stop = new AbortController();
  readonly #objects = new Map<string, T>();
  readonly #ended: Promise<void>;
  /** Whether the copy is up to date: false after a failed list or watch. */
  fresh = false;

  /**
   * `path` is the path of the collection, such as /api/v1/namespaces/x/pods. `onChange` is called after every change.
   */
  constructor(api: Api, path: string, onChange: () => void) {
    this.#api = api;
    this.#path = path;
    this.#onChange = onChange;
    this.#ended = this.#follow();
  }

  /** All objects, sorted by name with numbers in numeric order. */
  get all(): readonly T[] {
    return [...this.#objects.values()].sort((a, b) => nameOf(a).localeCompare(nameOf(b), "en", { numeric: true }));
  }

  named(name: string): T | null {
    return this.#objects.get(name) ?? null;
  }

  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#ended;
  }

  async #follow(): Promise<void> {
    const { signal } = this.#stop;
    while (!signal.aborted) {
      await this.#listAndWatch(signal).catch(() => {});
      this.fresh = false;
      await pause(RESUME_AFTER_MS, undefined, { signal }).catch(() => {});
    }
  }

  async #listAndWatch(signal: AbortSignal): Promise<void> {
    const { items, metadata } = await this.#api.json<List>(this.#path, { signal });
    this.#objects.clear();
    for (const item of items) this.#objects.set(nameOf(item), item as T);
    this.fresh = true;
    this.#onChange();
    for await (const { type, object } of this.#api.watch(this.#path, metadata.resourceVersion, signal)) {
      if (type === "ERROR") return;
      if (type === "DELETED") this.#objects.delete(nameOf(object));
      else this.#objects.set(nameOf(object), object as T);
      this.#onChange();
    }
  }
}

const nameOf = (object: KubernetesObject): string => object.metadata?.name ?? "";
