import { includesKey, type KeyRange } from "../key-range.ts";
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
    const authors = [...bytes].sort(([, a], [, b]) => b - a).slice(0, MAX_AUTHORS);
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

  /** One step of a search for the departures from revision `from` to `to`, and the key at which it goes on. */
  departures({ start, end }: KeyRange, from: number, to: number): { found: Departure[]; next: Uint8Array | null } {
    const versions = this.#versions;
    const [cursor, found] = [new KeyCursor(this.#leased, start), [] as Departure[]];
    const oldest = Math.max(from, this.#history.compactRevision);
    let visits = 0;
    for (let number = cursor.next(); number !== 0 && versions.compareKey(number, end, 0) < 0; number = cursor.next()) {
      if (visits++ >= KEYS_PER_STEP.value) return { found, next: versions.keyOf(number) };
      for (let at = versions.at(number, to); at !== 0 && versions.revision(at) >= oldest; at = versions.previous(at)) {
        const before = versions.previous(at);
        visits += 1;
        if (!versions.isLeased(before) || versions.lease(before) === versions.lease(at)) continue;
        found.push({
          key: versions.key(at),
          lease: versions.lease(before),
          createRevision: versions.createRevision(before),
          revision: versions.revision(at),
          timeMs: versions.timeMs(at),
        });
      }
    }
    return { found, next: null };
  }
}
