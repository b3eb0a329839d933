import type { HistoryPosition } from "../../watch-types.ts";
import { orderedMap } from "../../../engine/state/ordered-map.ts";

interface Place extends HistoryPosition {
  /** Orders the watchers of one position by arrival. */
  readonly arrival: number;
}

/** Watchers that wait for a scan to reach their position. Every operation takes logarithmic time. */
export class WaitingWatchers<T extends { readonly position: HistoryPosition }> {
  readonly #byPosition = orderedMap<Place, T>(
    (a, b) => a.revision - b.revision || a.skip - b.skip || a.arrival - b.arrival,
  );
  readonly #byArrival = orderedMap<number, T>((a, b) => a - b);
  readonly #places = new Map<T, Place>();
  #arrivals = 0;

  get size(): number {
    return this.#places.size;
  }

  /** The watcher that has waited longest. */
  get oldest(): T | undefined {
    return this.#byArrival.nextHigherPair(0)?.[1];
  }

  /** The watcher with the lowest position, not counting those before `from`. */
  first({ revision, skip }: HistoryPosition = { revision: 0, skip: 0 }): T | undefined {
    return this.size === 0 ? undefined : this.#byPosition.nextHigherPair({ revision, skip, arrival: 0 })?.[1];
  }

  has(watcher: T): boolean {
    return this.#places.has(watcher);
  }

  add(watcher: T): void {
    const place = { revision: watcher.position.revision, skip: watcher.position.skip, arrival: ++this.#arrivals };
    this.#places.set(watcher, place);
    this.#byPosition.set(place, watcher);
    this.#byArrival.set(place.arrival, watcher);
  }

  delete(watcher: T): void {
    const place = this.#places.get(watcher);
    if (place === undefined) return;
    this.#places.delete(watcher);
    this.#byPosition.delete(place);
    this.#byArrival.delete(place.arrival);
  }
}
