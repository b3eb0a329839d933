import { assert } from "../../codec/assert.ts";
import type { WatchReader } from "../../api/service.ts";
import { type HistoryPosition, isBefore, type WatchQuery } from "../../client/watch-types.ts";
import { byteStringOf } from "../../state/key.ts";
import type { KeyRange } from "../../state/key-range.ts";
import type { Change } from "../../state/records.ts";
import { RangeIndex } from "./range-index.ts";

/** The history of the store, as `StateMachine` keeps it. */
export interface ChangeSource {
  readonly revision: number;
  readonly compactRevision: number;
  /** The changes from revision `from` on, without the first `skip`; oldest first, in order of execution. */
  changes(from: number, skip?: number): Iterable<Change>;
}

/** A single watch and its reader. */
export class Watcher {
  readonly query: WatchQuery;
  readonly reader: WatchReader;
  /** Where the watcher resumes. While it is part of a scan, the scan's position may be further along. */
  position: HistoryPosition;
  /** The last position that the reader was sent. */
  told: HistoryPosition;
  scan: Scan | null = null;
  /** Null while the watcher waits for a scan to reach its position. */
  group: Group | null = null;

  constructor(query: WatchQuery, reader: WatchReader) {
    this.query = query;
    this.reader = reader;
    this.position = query.from;
    this.told = query.from;
  }

  /** The next change that will be read for this watcher. */
  get next(): HistoryPosition {
    return this.group === null || this.scan === null ? this.position : this.scan.position;
  }
}

/** The watchers of one range. They share all work: a change is matched and encoded once for all of them. */
interface Group extends KeyRange {
  readonly name: string;
  readonly only: WatchQuery["only"];
  readonly watchers: Set<Watcher>;
  /** Changes to send, and the position of the first one. */
  changes: Change[];
  bytes: number;
  from: HistoryPosition;
}

/** A batch of this size is sent before another revision is added. */
const FULL_BYTES = 256 * 1024;
/** A batch of this size is sent even if more changes of its revision follow. */
const SPLIT_BYTES = 1024 * 1024;
/** How many changes of one revision are read before the time is checked. */
const CHANGES_PER_TIME_CHECK = 1024;
const REVISIONS_PER_TIME_CHECK = 32;
/** The overhead of a change in a message, in bytes, without its key and values. */
const CHANGE_BYTES = 64;

/**
 * Reads the history once for many watchers. Watchers that are further along wait until the scan reaches them. Each call
 * of `run` has a time limit, and sends everything that it has read before it returns.
 */
export class Scan {
  readonly #groups = new Map<string, Group>();
  readonly #index: RangeIndex<Group>;
  readonly #unsent = new Set<Group>();
  readonly #waiting = new Set<Watcher>();
  /** No waiting watcher has a position before this one. */
  #firstWaiting: HistoryPosition | null = null;
  #revision: number;
  #skip: number;

  /** `random` returns numbers in [0, 1). */
  constructor(start: HistoryPosition, random: () => number) {
    this.#revision = start.revision;
    this.#skip = start.skip;
    this.#index = new RangeIndex(random);
  }

  /** The next change to read. */
  get position(): HistoryPosition {
    return { revision: this.#revision, skip: this.#skip };
  }

  get isEmpty(): boolean {
    return this.#groups.size === 0 && this.#waiting.size === 0;
  }

  /** Adds a watcher whose position the scan has not passed. */
  add(watcher: Watcher): void {
    assert(!isBefore(watcher.position, this.position), "a scan never goes back");
    watcher.scan = this;
    this.#waiting.add(watcher);
    if (this.#firstWaiting === null || isBefore(watcher.position, this.#firstWaiting))
      this.#firstWaiting = watcher.position;
  }

  /** Removes a watcher, and sets its position. */
  remove(watcher: Watcher): void {
    const { group } = watcher;
    watcher.scan = null;
    watcher.group = null;
    if (group === null) return void this.#waiting.delete(watcher);
    watcher.position = group.changes.length > 0 ? group.from : this.position;
    group.watchers.delete(watcher);
    if (group.watchers.size > 0) return;
    this.#groups.delete(group.name);
    this.#index.delete(group);
    this.#unsent.delete(group);
  }

  /** Removes all watchers and returns them. */
  takeAll(): Watcher[] {
    const watchers = [...this.#waiting, ...[...this.#groups.values()].flatMap((group) => [...group.watchers])];
    for (const watcher of watchers) this.remove(watcher);
    return watchers;
  }

  /** Reads up to `until`, or until time is up. Returns whether it got there. */
  run(source: ChangeSource, until: HistoryPosition, isTimeUp: () => boolean): boolean {
    let inTime = true;
    for (;;) {
      this.#admit();
      if (!inTime || !isBefore(this.position, until)) break;
      const first = this.#firstWaiting;
      inTime = this.#read(source, first !== null && isBefore(first, until) ? first : until, isTimeUp);
    }
    for (const group of this.#unsent) this.#send(group);
    return inTime;
  }

  /** Sends progress to watchers that have had no changes for a while. */
  tellProgress(): void {
    const batch = { next: this.position, changes: [] };
    for (const group of this.#groups.values()) {
      for (const watcher of group.watchers) {
        if (isBefore(watcher.told, batch.next) && watcher.reader.take(batch)) watcher.told = batch.next;
      }
    }
  }

  /** Starts to serve the watchers whose position is reached. */
  #admit(): void {
    if (this.#firstWaiting === null || isBefore(this.position, this.#firstWaiting)) return;
    this.#firstWaiting = null;
    for (const watcher of this.#waiting) {
      if (!isBefore(this.position, watcher.position)) {
        this.#waiting.delete(watcher);
        this.#join(watcher);
      } else if (this.#firstWaiting === null || isBefore(watcher.position, this.#firstWaiting)) {
        this.#firstWaiting = watcher.position;
      }
    }
  }

  #join(watcher: Watcher): void {
    const { start, end, only } = watcher.query;
    const name = `${only ?? ""}/${start.length}/${byteStringOf(start)}${byteStringOf(end)}`;
    const existing = this.#groups.get(name);
    // The new watcher has already received these changes.
    if (existing !== undefined && existing.changes.length > 0) this.#send(existing);
    const group = this.#groups.get(name) ?? this.#addGroup({ name, start, end, only });
    group.watchers.add(watcher);
    watcher.group = group;
  }

  #addGroup(range: Pick<Group, "name" | "start" | "end" | "only">): Group {
    const group = { ...range, watchers: new Set<Watcher>(), changes: [], bytes: 0, from: this.position };
    this.#groups.set(group.name, group);
    this.#index.add(group);
    return group;
  }

  /** Returns false if time ran out before `stop`. */
  #read(source: ChangeSource, stop: HistoryPosition, isTimeUp: () => boolean): boolean {
    if (this.#groups.size === 0) {
      this.#revision = stop.revision;
      this.#skip = stop.skip;
      return true;
    }
    let revisions = 0;
    for (const change of source.changes(this.#revision, this.#skip)) {
      if (change.revision !== this.#revision) {
        this.#revision = change.revision;
        this.#skip = 0;
        if (++revisions % REVISIONS_PER_TIME_CHECK === 0 && isTimeUp()) return false;
      }
      if (this.#revision > stop.revision || (this.#revision === stop.revision && this.#skip >= stop.skip)) return true;
      for (const group of this.#index.containing(change.key)) this.#collect(group, change);
      this.#skip += 1;
      if (this.#skip % CHANGES_PER_TIME_CHECK === 0 && isTimeUp()) return false;
    }
    this.#revision = source.revision + 1;
    this.#skip = 0;
    return true;
  }

  #collect(group: Group, change: Change): void {
    const { key, record, previous, revision } = change;
    if (group.only !== undefined && (group.only === "puts") !== (record !== null)) return;
    const last = group.changes.at(-1);
    if (last !== undefined && group.bytes >= (last.revision === revision ? SPLIT_BYTES : FULL_BYTES)) {
      this.#send(group);
      if (group.watchers.size === 0) return;
    }
    if (group.changes.length === 0) {
      group.from = this.position;
      this.#unsent.add(group);
    }
    group.changes.push(change);
    group.bytes += CHANGE_BYTES + key.length + (record?.value.length ?? 0) + (previous?.value.length ?? 0);
  }

  /** Sends the changes collected for a group, up to but not including the scan's current position. */
  #send(group: Group): void {
    const batch = { next: this.position, changes: group.changes };
    const { from } = group;
    group.changes = [];
    group.bytes = 0;
    this.#unsent.delete(group);
    for (const watcher of group.watchers) {
      if (watcher.reader.take(batch)) {
        watcher.told = batch.next;
        continue;
      }
      this.remove(watcher);
      watcher.position = from;
    }
  }
}
