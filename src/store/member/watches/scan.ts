import { bound } from "../../../base/codec/bound.ts";
import {
  type ChangeBatch,
  type HistoryPosition,
  isBefore,
  type WatchQuery,
  type WatchReader,
} from "../../watch-types.ts";
import type { KeyRange } from "../../key-range.ts";
import { type Change, NO_LEASE, payloadOf } from "../../records.ts";
import { RangeIndex } from "./range-index.ts";
import type { TimeLimit } from "./time-limit.ts";
import type { WaitingWatchers } from "./waiting-watchers.ts";

/** The history of the store, as `StoreState` keeps it. */
export interface ChangeSource {
  readonly revision: number;
  /** No watch can begin before this revision. */
  readonly compactRevision: number;
  /** No watch can continue before this revision. */
  readonly heldRevision: number;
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
  /**
   * The scan and the group that serve this watcher. Both are null while it is paused, or waits for a scan to reach its
   * position.
   */
  scan: Scan | null = null;
  group: Group | null = null;
  /** When the watcher was first found paused, since its reader was last ready. */
  pausedAtMs: number | null = null;

  constructor(query: WatchQuery, reader: WatchReader) {
    this.query = query;
    this.reader = reader;
    this.position = query.from;
    this.told = query.from;
  }

  /** The first change that the reader has not taken. */
  get next(): HistoryPosition {
    if (this.group === null || this.scan === null) return this.position;
    const { position } = this.scan;
    return this.group.changes.length > 0 && isBefore(this.told, position) ? this.group.from : position;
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
  /**
   * The last revision that was split, so that a watcher may already have some of its changes; 0 if none. The batch with
   * its remaining changes takes no later revision.
   */
  split: number;
}

/** A batch of this size is sent before another revision is added. */
const FULL_BYTES = bound("fullWatchBatchBytes", 256 * 1024);
/** A batch of this size is sent even if more changes of its revision follow. */
const SPLIT_BYTES = bound("splitWatchBatchBytes", 1024 * 1024);
/**
 * A scan yields within a revision only after this many changes and matches with watched ranges, so that most revisions
 * reach their watchers in one batch.
 */
const WORK_PER_REVISION = bound("workPerRevision", 2048);
/** Costs in `TimeLimit`'s units of work: the bytes encoded per unit, and the units for adding a watcher to a scan. */
const BYTES_PER_WORK = 64;
export const MOVE_WORK = 4;
/** The overhead of a change in a message, in bytes, without its key and values. */
const CHANGE_BYTES = 64;

/**
 * Reads the history once for many watchers. Watchers that are further along wait until the scan reaches them. Each call
 * of `run` has a time limit. The scan reads on only after it has sent what is due, which can take several calls.
 */
export class Scan {
  /** Whether the scan has completed a round of sending, so that its watchers have advanced. */
  hasSent = false;
  readonly #groups = new Map<string, Group>();
  readonly #index: RangeIndex<Group>;
  readonly #waiting: WaitingWatchers<Watcher>;
  readonly #start: HistoryPosition;
  readonly #unsent = new Set<Group>();
  /** Sends one batch in each step, and yields the work that this took. */
  #sending: Iterator<number> | null = null;
  /** Waiting watchers from here up to `position` can still join the scan, because no change lies in between. */
  #reached: HistoryPosition;
  #revision: number;
  #skip: number;

  /** The scan takes watchers out of `waiting` when it reaches them. `random` returns numbers in [0, 1). */
  constructor(start: HistoryPosition, waiting: WaitingWatchers<Watcher>, random: () => number) {
    this.#start = start;
    this.#reached = start;
    this.#revision = start.revision;
    this.#skip = start.skip;
    this.#waiting = waiting;
    this.#index = new RangeIndex(random);
  }

  /** The next change to read. */
  get position(): HistoryPosition {
    return { revision: this.#revision, skip: this.#skip };
  }

  /** Removes a watcher, and sets its position. */
  remove(watcher: Watcher): void {
    const { group } = watcher;
    if (group === null) return;
    watcher.position = watcher.next;
    watcher.scan = null;
    watcher.group = null;
    group.watchers.delete(watcher);
    if (group.watchers.size > 0) return;
    this.#groups.delete(group.name);
    this.#index.delete(group);
    this.#unsent.delete(group);
  }

  /** Removes the watchers one by one. The scan must not run afterward. */
  *release(): Generator<Watcher, void, undefined> {
    for (const group of this.#groups.values()) {
      for (const watcher of group.watchers) {
        this.remove(watcher);
        yield watcher;
      }
    }
  }

  /** Reads up to `until`, or until time is up. Returns whether it got there and has sent everything. */
  run(source: ChangeSource, until: HistoryPosition, limit: TimeLimit): boolean {
    while (this.#sendDue(limit)) {
      const waiting = this.#waiting.first(this.#reached);
      if (waiting !== undefined && !isBefore(this.position, waiting.position)) {
        this.#admit(waiting);
      } else if (isBefore(this.position, until)) {
        const stop = waiting !== undefined && isBefore(waiting.position, until) ? waiting.position : until;
        this.#reached = this.#read(source, stop, limit) ? stop : this.position;
      } else if (this.#unsent.size > 0) {
        this.#sending = this.#send(this.#unsent);
        continue;
      } else return true;
      if (limit.isUpAfter(MOVE_WORK)) {
        // Send what was collected so far. Otherwise watchers of quiet ranges would get nothing while the scan is
        // behind.
        this.#sending = this.#send(this.#unsent);
        break;
      }
    }
    return false;
  }

  /** Makes the next `run` send progress to watchers that have had no changes for a while. */
  tellProgress(): void {
    if (this.#unsent.size === 0) this.#sending ??= this.#sendProgress({ next: this.position, changes: [] });
  }

  /** Sends the batches that are due. Returns false if time ran out first. */
  #sendDue(limit: TimeLimit): boolean {
    while (this.#sending !== null) {
      const step = this.#sending.next();
      if (step.done !== true) {
        if (limit.isUpAfter(step.value)) return false;
        continue;
      }
      this.#sending = null;
      this.hasSent ||= isBefore(this.#start, this.position);
    }
    return true;
  }

  /**
   * Adds a waiting watcher to the group for its key range. If the group has unsent changes, starts sending those
   * instead.
   */
  #admit(watcher: Watcher): void {
    const { start, end, only } = watcher.query;
    const name = `${only ?? ""}/${start.length}/${end.length}/${packed(start)}${packed(end)}`;
    const group = this.#groups.get(name) ?? this.#addGroup({ name, start, end, only });
    // Send the group's pending changes before the watcher joins, because they lie before the watcher's position.
    if (group.changes.length > 0) return void (this.#sending = this.#send([group]));
    this.#waiting.delete(watcher);
    group.watchers.add(watcher);
    group.split = this.#skip > 0 ? this.#revision : 0;
    watcher.scan = this;
    watcher.group = group;
  }

  #addGroup(range: Pick<Group, "name" | "start" | "end" | "only">): Group {
    const group = { ...range, watchers: new Set<Watcher>(), changes: [], bytes: 0, from: this.position, split: 0 };
    this.#groups.set(group.name, group);
    this.#index.add(group);
    return group;
  }

  /** Reads changes up to `stop`. Returns false if it ended earlier, because time ran out or a full batch is due. */
  #read(source: ChangeSource, stop: HistoryPosition, limit: TimeLimit): boolean {
    if (this.#groups.size === 0) {
      this.#revision = stop.revision;
      this.#skip = stop.skip;
      return true;
    }
    let work = 0;
    for (const change of source.changes(this.#revision, this.#skip)) {
      const beginsRevision = change.revision !== this.#revision;
      if (beginsRevision) {
        this.#revision = change.revision;
        this.#skip = 0;
      }
      if (this.#revision > stop.revision || (this.#revision === stop.revision && this.#skip >= stop.skip)) return true;
      if (beginsRevision || work >= WORK_PER_REVISION.value) {
        if (limit.isUpAfter(work)) return false;
        work = 0;
      }
      const groups = this.#index.containing(change.key);
      if (groups.some((group) => isFull(group, change))) {
        this.#sending = this.#send(groups.filter((group) => isFull(group, change)));
        return false;
      }
      for (const group of groups) this.#collect(group, change);
      this.#skip += 1;
      work += 1 + groups.length;
    }
    this.#revision = source.revision + 1;
    this.#skip = 0;
    return true;
  }

  #collect(group: Group, change: Change): void {
    const { key, record, previous } = change;
    if (!wants(group, change)) return;
    if (group.changes.length === 0) {
      group.from = this.position;
      this.#unsent.add(group);
    }
    group.changes.push(change);
    group.bytes += CHANGE_BYTES + key.length + payloadOf(record ?? change.deletion) + payloadOf(previous);
  }

  /** Sends the changes collected for the groups, up to but not including the scan's current position. */
  *#send(groups: Iterable<Group>): Generator<number, void, undefined> {
    for (const group of groups) {
      const batch = { next: this.position, changes: group.changes };
      for (const watcher of group.watchers) {
        if (watcher.reader.take(batch)) watcher.told = batch.next;
        else this.remove(watcher);
        yield group.bytes / BYTES_PER_WORK;
      }
      group.split = group.changes.at(-1)?.revision ?? 0;
      group.changes = [];
      group.bytes = 0;
      this.#unsent.delete(group);
    }
  }

  *#sendProgress(batch: ChangeBatch): Generator<number, void, undefined> {
    for (const group of this.#groups.values()) {
      for (const watcher of group.watchers) {
        if (isBefore(watcher.told, batch.next) && watcher.reader.take(batch)) watcher.told = batch.next;
        yield 1;
      }
    }
  }
}

function wants({ only }: Group, { record, previous }: Change): boolean {
  if (only === "leased") return (record?.lease ?? NO_LEASE) !== NO_LEASE || (previous?.lease ?? NO_LEASE) !== NO_LEASE;
  return only === undefined || (only === "puts") === (record !== null);
}

/** Whether the group's batch must be sent before this change is added. */
function isFull(group: Group, change: Change): boolean {
  const last = group.changes.at(-1)?.revision;
  // End the batch after the rest of a split revision, even if it is small. The etcd port joins all batches of a split
  // revision into one response, which would otherwise grow by the later revisions too.
  if ((group.bytes < FULL_BYTES.value && last !== group.split) || !wants(group, change)) return false;
  return group.bytes >= SPLIT_BYTES.value || last !== change.revision;
}

/**
 * Turns bytes into a string for a Map key, with two bytes in each character. The string must be short, because V8
 * hashes a string of more than 16,383 characters only by its length.
 */
function packed(bytes: Uint8Array): string {
  const pairs: number[] = [];
  for (let at = 0; at < bytes.length; at += 2) pairs.push(((bytes[at] as number) << 8) | (bytes[at + 1] ?? 0));
  return String.fromCharCode(...pairs);
}
