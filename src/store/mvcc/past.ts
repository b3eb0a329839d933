import { includesKey, type KeyRange } from "../key-range.ts";
import { partialSort } from "../partial-sort.ts";
import type { Deletion, HistoryQuery, HistorySurvey } from "../queries.ts";
import type { LeaseId } from "../records.ts";
import { KEYS_PER_STEP, type Steps } from "../steps.ts";
import type { History } from "./history.ts";
import { KeyCursor } from "./key-cursor.ts";
import type { KeyTree } from "./key-tree.ts";
import type { Versions } from "./versions.ts";

/** The most authors that a survey lists. */
const MAX_AUTHORS = 100;

/** A change that deleted a leased key, or took it off its lease. */
export interface Departure {
  readonly key: Uint8Array;
  readonly lease: LeaseId;
  readonly createRevision: number;
  readonly revision: number;
  readonly timeMs: number | undefined;
}

export interface DepartureSearch {
  readonly range: KeyRange;
  readonly from: number;
  readonly to: number;
  /** A quick test of the revisions at which a key was created and changed. */
  matters(createRevision: number, revision: number): boolean;
}

type Place = Pick<Departure, "key" | "revision">;

/** Answers questions about the times and the authors in a store's history. It sees nothing that is compacted. */
export class Past {
  readonly #versions: Versions;
  readonly #history: History;
  readonly #keys: KeyTree;
  readonly #leased: KeyTree;

  constructor(versions: Versions, history: History, keys: KeyTree, leased: KeyTree) {
    this.#versions = versions;
    this.#history = history;
    this.#keys = keys;
    this.#leased = leased;
  }

  /** The time of the oldest change, if it has one. */
  get oldestMs(): number | undefined {
    const first = this.#history.since(this.#history.compactRevision);
    return first < this.#history.end ? this.#versions.timeMs(this.#history.versionAt(first)) : undefined;
  }

  /**
   * Answers a `HistoryQuery` by visiting every change up to `revision`. A binary search by time would not work, because
   * clocks can go back.
   */
  *survey({ timeMs, ...range }: HistoryQuery, revision: number): Steps<HistorySurvey> {
    const [versions, history] = [this.#versions, this.#history];
    const [bytes, end] = [new Map<string | undefined, number>(), history.since(revision + 1)];
    const oldest = Math.max(1, history.compactRevision);
    let [firstMs, lastEarlier, firstLater] = [undefined as number | undefined, 0, Infinity];
    for (let position = 0; position < end; yield) {
      position = Math.max(position, history.since(history.compactRevision));
      for (const stop = Math.min(end, position + KEYS_PER_STEP.value); position < stop; position++) {
        const at = history.versionAt(position);
        const [changedMs, obsolete] = [versions.timeMs(at), history.obsoleteBytes(at)];
        if (obsolete > 0 && includesKey(range, versions.key(at)))
          bytes.set(versions.author(at), (bytes.get(versions.author(at)) ?? 0) + obsolete);
        if (changedMs === undefined) continue;
        firstMs ??= changedMs;
        if (changedMs <= timeMs) lastEarlier = versions.revision(at);
        else firstLater = Math.min(firstLater, versions.revision(at));
      }
    }
    const authors = yield* partialSort(
      [...bytes],
      MAX_AUTHORS,
      (a, b) => b[1] - a[1],
      () => 1,
    );
    return {
      revision,
      oldest,
      firstMs,
      lastEarlier,
      firstLater: Math.min(firstLater, revision + 1),
      authors: authors.map(([author, bytes]) => ({ author, bytes })),
    };
  }

  /** The deletion because of which a key does not exist at `revision`. */
  deletion(key: Uint8Array, revision: number): Deletion | null {
    const versions = this.#versions;
    const at = versions.at(this.#keys.find(key), revision);
    if (at === 0 || !versions.isDeletion(at) || versions.revision(at) < this.#history.compactRevision) return null;
    return { revision: versions.revision(at), ...versions.stamp(at) };
  }

  /** Calls `found` for each departure within a range after revision `from`, up to `to`, that `matters`. */
  *departures(search: DepartureSearch, found: (departure: Departure) => void): Steps<void> {
    let place: Place | null = { key: search.range.start, revision: search.to };
    while ((place = this.#visitFrom(place, search, found)) !== null) yield;
  }

  /** One step of `departures`. Returns where the next begins, which can be within the versions of one key. */
  #visitFrom(
    place: Place,
    { range, from, to, matters }: DepartureSearch,
    found: (departure: Departure) => void,
  ): Place | null {
    const versions = this.#versions;
    const cursor = new KeyCursor(this.#leased, place.key);
    const oldest = Math.max(from + 1, this.#history.compactRevision);
    let visitsLeft = 8 * KEYS_PER_STEP.value;
    for (
      let number = cursor.next();
      number !== 0 && versions.compareKey(number, range.end, 0) < 0;
      number = cursor.next()
    ) {
      if (visitsLeft-- <= 0) return { key: versions.keyOf(number), revision: to };
      const newest = versions.at(number, versions.isKey(number, place.key) ? place.revision : to);
      for (let at = newest; at !== 0 && versions.revision(at) >= oldest; at = versions.previous(at)) {
        const [before, revision] = [versions.previous(at), versions.revision(at)];
        if (visitsLeft-- <= 0) return { key: versions.key(at), revision };
        if (!versions.isLeased(before) || !matters(versions.createRevision(before), revision)) continue;
        const { key, lease, createRevision } = versions.item(before, false);
        if (lease !== versions.lease(at)) found({ key, lease, createRevision, revision, timeMs: versions.timeMs(at) });
      }
    }
    return null;
  }
}
