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

  /** Visits every change up to `revision`. A search would not do, because clocks can go back. */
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
  *departures({ range, from, to, matters }: DepartureSearch, found: (departure: Departure) => void): Steps<void> {
    const versions = this.#versions;
    const most = 8 * KEYS_PER_STEP.value;
    // A step can end within the versions of one key. The next then goes on with that key at revision `resumed`.
    for (let [start, resumed] = [range.start as Uint8Array | null, to]; start !== null; yield) {
      const [cursor, first] = [new KeyCursor(this.#leased, start), start];
      const oldest = Math.max(from + 1, this.#history.compactRevision);
      let visits = 0;
      start = null;
      for (let number = cursor.next(); number !== 0 && start === null; number = cursor.next()) {
        if (versions.compareKey(number, range.end, 0) >= 0) return;
        let at = versions.at(number, visits++ === 0 && versions.isKey(number, first) ? resumed : to);
        for (; at !== 0 && versions.revision(at) >= oldest && visits++ <= most; at = versions.previous(at)) {
          const [before, revision] = [versions.previous(at), versions.revision(at)];
          if (!versions.isLeased(before) || !matters(versions.createRevision(before), revision)) continue;
          const [key, lease, createRevision] = [
            versions.key(at),
            versions.lease(before),
            versions.createRevision(before),
          ];
          if (lease !== versions.lease(at))
            found({ key, lease, createRevision, revision, timeMs: versions.timeMs(at) });
        }
        if (visits > most + 1) [start, resumed] = [versions.keyOf(number), at === 0 ? 0 : versions.revision(at)];
      }
    }
  }
}
