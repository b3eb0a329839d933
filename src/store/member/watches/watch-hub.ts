import { bound } from "../../../base/codec/bound.ts";
import {
  type HistoryPosition,
  isBefore,
  type Watch,
  type WatchReader,
  type WatchRequest,
  withoutValues,
} from "../../watch-types.ts";
import { SynodError } from "../../../base/errors/synod-error.ts";
import { RevisionAges } from "./revision-ages.ts";
import { type ChangeSource, MOVE_WORK, Scan, Watcher } from "./scan.ts";
import { TimeLimit } from "./time-limit.ts";
import { WaitingWatchers } from "./waiting-watchers.ts";

export interface WatchHubDeps {
  nowMs(): number;
  random(): number;
  /** Runs `task` after all inputs that are already waiting. */
  defer(task: () => void): void;
  /** The current state. A snapshot can replace it. */
  source(): ChangeSource;
  /** The member ended a watch. */
  ended(error: SynodError): void;
}

/** The time budget per turn of the event loop for delivering changes (rule 26, bounded work). */
const LIVE_BUDGET_MS = 3;
const HISTORY_BUDGET_MS = 1;
/** How long one scan of the history may run while watchers further behind are waiting. */
const SCAN_SHARE_MS = 50;
/**
 * If more watchers than this are behind, one scan of the history starts at the earliest of their positions and serves
 * them all, instead of one scan for each.
 */
const CROWD = bound("watcherCrowd", 16);
/**
 * Each watcher adds this much to the interval between progress notifications, so that about 100 are sent per second,
 * because each needs its own message. The interval stops growing at one second, unless the notifications would then
 * take over a tenth of the member's time.
 */
const PROGRESS_MS_PER_WATCHER = 10;
/** The longest interval between progress notifications. */
const MAX_PROGRESS_MS = 1_000;
const MIN_PROGRESS_MS_PER_WATCHER = 0.05;
/**
 * If a watch's reader takes nothing for this long, compacted history is no longer kept for it. Clients abandon a silent
 * connection sooner than this.
 */
const STUCK_MS = 60_000;

/**
 * All watches of a member (rule 24, watches without gaps).
 *
 * One scan follows the newest changes. Watchers that start in the past, or whose readers were slow, are behind it. A
 * second scan reads the history for them, beginning where the longest-waiting watcher left off, until it catches up
 * with the first scan. A watcher whose reader is slow is in neither scan, so it costs nothing until the reader is ready
 * again.
 */
export class WatchHub {
  readonly #deps: WatchHubDeps;
  #watchers = new Set<Watcher>();
  #live: Scan;
  #history: Scan | null = null;
  #historyUntilMs = 0;
  /** Whether the last scan of the history was stopped after `SCAN_SHARE_MS`, because other watchers were waiting. */
  #wasCutShort = false;
  /** The watchers that wait for the live scan, and those that wait for a scan of the history. */
  #ahead = new WaitingWatchers<Watcher>();
  #behind = new WaitingWatchers<Watcher>();
  /** Unfinished work on many watchers, one watcher in each step. Both scans wait for it. */
  readonly #chores: Iterator<void>[] = [];
  readonly #ages = new RevisionAges();
  #scheduled = false;
  #progressAtMs = 0;

  constructor(deps: WatchHubDeps) {
    this.#deps = deps;
    this.#live = this.#startScan(this.#head(), this.#ahead);
  }

  get size(): number {
    return this.#watchers.size;
  }

  /** How many revisions the slowest watcher is behind. */
  get lag(): number {
    return this.#head().revision - this.#slowestRevision();
  }

  /** The age of the oldest change not yet sent to the slowest watcher, in milliseconds (`RevisionAges`). */
  get lagMs(): number {
    return this.#ages.ageMs(this.#slowestRevision(), this.#deps.nowMs());
  }

  /** The next revision to match against the watchers that are up to date. No reader can hold it back. */
  get liveRevision(): number {
    return this.#live.position.revision;
  }

  /**
   * The oldest revision that any watcher still needs; `Infinity` if there is none. Ignores watchers that were paused
   * for `STUCK_MS`, or whose history is already freed.
   */
  neededRevision(): number {
    const nowMs = this.#deps.nowMs();
    const { heldRevision } = this.#deps.source();
    let needed = Infinity;
    for (const watcher of this.#watchers) {
      if (this.#isPaused(watcher) && nowMs - (watcher.pausedAtMs ??= nowMs) >= STUCK_MS) continue;
      const { revision } = watcher.next;
      if (revision >= heldRevision) needed = Math.min(needed, revision);
    }
    return needed;
  }

  /**
   * Begins a watch. Without `from`, it begins with the next change. Throws `SYNOD_ERR_COMPACTED` if the history does
   * not go back that far.
   */
  watch(query: WatchRequest, reader: WatchReader): Watch {
    const from = query.from ?? this.#head();
    if (from.revision < this.#deps.source().compactRevision) throw this.#compacted();
    const brief: WatchReader | undefined = query.omitsValues && {
      take: (batch) => reader.take(withoutValues(batch, this.#deps.source().compactRevision)),
      ended: (error) => reader.ended(error),
    };
    const watcher = new Watcher({ ...query, from }, brief ?? reader);
    const watchers = this.#watchers.add(watcher);
    this.#place(watcher);
    return {
      from,
      position: () => watcher.next,
      resume: () => this.#resume(watcher),
      close: () => this.#remove(watcher, watchers),
    };
  }

  /** Delivers the changes since the last call. Call it after the state has changed. */
  changed(): void {
    const source = this.#deps.source();
    const head = this.#head();
    if (this.#live.position.revision < source.heldRevision) this.#restart(head);
    const limit = new TimeLimit(this.#deps, LIVE_BUDGET_MS);
    if (!this.#doChores(limit) || !this.#live.run(source, head, limit)) this.#schedule();
  }

  /** Sends progress notifications to idle watchers. Call it about every 50 ms. */
  tick(): void {
    const nowMs = this.#deps.nowMs();
    this.#ages.note(this.#deps.source().revision, nowMs);
    if (nowMs < this.#progressAtMs) return;
    // Deliver pending changes before reporting progress. That also adds watchers that have just caught up to the live
    // scan.
    this.changed();
    if (this.#live.position.skip > 0) return;
    this.#progressAtMs = nowMs + progressIntervalMs(this.#watchers.size);
    this.#live.tellProgress();
    this.changed();
  }

  /** Ends all watches. Their readers can continue on another member. If there are many, some learn of it later. */
  endAll(error: SynodError): void {
    if (this.#watchers.size === 0) return;
    this.#chores.push(this.#endEach(this.#watchers, error));
    this.#watchers = new Set();
    this.#ahead = new WaitingWatchers();
    this.#behind = new WaitingWatchers();
    this.#live = this.#startScan(this.#live.position, this.#ahead);
    this.#history = null;
    if (!this.#doChores(new TimeLimit(this.#deps, LIVE_BUDGET_MS))) this.#schedule();
  }

  *#endEach(watchers: Set<Watcher>, error: SynodError): Generator<void, void, undefined> {
    for (const watcher of watchers) yield this.#end(watcher, error, watchers);
  }

  /** Continues the unfinished work in `#chores`. Returns false if time ran out first. */
  #doChores(limit: TimeLimit): boolean {
    for (let chore = this.#chores[0]; chore !== undefined; chore = this.#chores[0]) {
      if (chore.next().done === true) this.#chores.shift();
      else if (limit.isUpAfter(MOVE_WORK)) return false;
    }
    return true;
  }

  #head(): HistoryPosition {
    return { revision: this.#deps.source().revision + 1, skip: 0 };
  }

  /** The next revision that the slowest watcher will receive. */
  #slowestRevision(): number {
    let slowest = this.#head().revision;
    for (const { next } of this.#watchers) slowest = Math.min(slowest, next.revision);
    return slowest;
  }

  #startScan(position: HistoryPosition, waiting: WaitingWatchers<Watcher>): Scan {
    return new Scan(position, waiting, () => this.#deps.random());
  }

  /** Resumes a watcher that left its scan because of backpressure from its reader. */
  #resume(watcher: Watcher): void {
    if (this.#isPaused(watcher)) this.#place(watcher);
  }

  #isPaused(watcher: Watcher): boolean {
    return watcher.scan === null && !this.#behind.has(watcher) && !this.#ahead.has(watcher);
  }

  /** Lets a watcher wait for the scan that will reach its position next. */
  #place(watcher: Watcher): void {
    const { position } = watcher;
    watcher.pausedAtMs = null;
    if (!this.#watchers.has(watcher)) return;
    if (position.revision < this.#deps.source().heldRevision) return this.#end(watcher, this.#compacted());
    (isBefore(position, this.#live.position) ? this.#behind : this.#ahead).add(watcher);
    this.#schedule();
  }

  *#placeEach(scan: Scan): Generator<void, void, undefined> {
    for (const watcher of scan.release()) yield this.#place(watcher);
  }

  /**
   * Removes a watcher from its scan, the waiting lists and `watchers`. That set is no longer `#watchers` if `endAll`
   * was called since the watch began.
   */
  #remove(watcher: Watcher, watchers: Set<Watcher>): void {
    watchers.delete(watcher);
    this.#ahead.delete(watcher);
    this.#behind.delete(watcher);
    watcher.scan?.remove(watcher);
  }

  #end(watcher: Watcher, error: SynodError, watchers = this.#watchers): void {
    this.#remove(watcher, watchers);
    this.#deps.ended(error);
    watcher.reader.ended(error);
  }

  /**
   * Restarts the scan of new changes at `head`, because history was freed before it was read. Watchers that have missed
   * nothing continue.
   */
  #restart(head: HistoryPosition): void {
    this.#chores.push(this.#placePassed(), this.#placeEach(this.#live));
    this.#live = this.#startScan(head, this.#ahead);
  }

  /** Reassigns the waiting watchers whose positions the live scan jumped over in `#restart`. */
  *#placePassed(): Generator<void, void, undefined> {
    for (let first = this.#ahead.first(); first !== undefined; first = this.#ahead.first()) {
      if (!isBefore(first.position, this.#live.position)) return;
      this.#ahead.delete(first);
      yield this.#place(first);
    }
  }

  #schedule(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    this.#deps.defer(() => {
      this.#scheduled = false;
      this.changed();
      this.#readHistory();
    });
  }

  /** Reads the history for about a millisecond. */
  #readHistory(): void {
    if (this.#chores.length > 0 || (this.#history === null && this.#behind.size === 0)) return;
    const source = this.#deps.source();
    const limit = new TimeLimit(this.#deps, HISTORY_BUDGET_MS);
    const scan = this.#history ?? this.#startHistory(limit);
    if (scan !== null) {
      const isDone = scan.position.revision < source.heldRevision || scan.run(source, this.#live.position, limit);
      this.#wasCutShort = !isDone && this.#behind.size > 0 && this.#isPastShare(scan);
      if (isDone || this.#wasCutShort) {
        this.#history = null;
        this.#chores.push(this.#placeEach(scan));
        this.#doChores(limit);
      }
    }
    if (this.#history !== null || this.#behind.size > 0 || this.#chores.length > 0) this.#schedule();
  }

  /**
   * Whether a scan of the history has used up its time. It always gets to send once, because otherwise it could be
   * replaced before any watcher has advanced.
   */
  #isPastShare(scan: Scan): boolean {
    return scan.hasSent && this.#deps.nowMs() >= this.#historyUntilMs;
  }

  /**
   * Starts a scan for watchers that are behind. Returns null if none is left, or if time ran out while ending the
   * watchers whose history is gone.
   */
  #startHistory(limit: TimeLimit): Scan | null {
    for (;;) {
      const first = this.#behind.size > CROWD.value && !this.#wasCutShort ? this.#behind.first() : this.#behind.oldest;
      if (first === undefined) return null;
      if (first.position.revision >= this.#deps.source().heldRevision) {
        this.#historyUntilMs = this.#deps.nowMs() + SCAN_SHARE_MS;
        return (this.#history = this.#startScan(first.position, this.#behind));
      }
      this.#end(first, this.#compacted());
      if (limit.isUpAfter(MOVE_WORK)) return null;
    }
  }

  #compacted(): SynodError {
    const { compactRevision } = this.#deps.source();
    return new SynodError("SYNOD_ERR_COMPACTED", undefined, { compactRevision });
  }
}

function progressIntervalMs(watchers: number): number {
  return Math.max(
    Math.min(watchers * PROGRESS_MS_PER_WATCHER, MAX_PROGRESS_MS),
    watchers * MIN_PROGRESS_MS_PER_WATCHER,
  );
}
