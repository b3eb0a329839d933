import { type HistoryPosition, isBefore } from "../../client/watch-types.ts";
import type { Watch, WatchReader, WatchRequest } from "../../api/service.ts";
import { SynodError } from "../../errors/synod-error.ts";
import { RevisionAges } from "./revision-ages.ts";
import { type ChangeSource, Scan, Watcher } from "./scan.ts";

export interface WatchHubPort {
  nowMs(): number;
  random(): number;
  /** Runs `task` after all inputs that are already waiting. */
  defer(task: () => void): void;
  /** The current state. A snapshot can replace it. */
  source(): ChangeSource;
  /** The member ended a watch. */
  ended(error: SynodError): void;
}

/** A watch uses about 1 KiB of memory. */
const MAX_WATCHES = 100_000;
/** The time budget per turn of the event loop for delivering changes (rule 26, bounded work). */
const LIVE_BUDGET_MS = 3;
const HISTORY_BUDGET_MS = 1;
/** How long one scan of the history may run while watchers further behind are waiting. */
const SCAN_SHARE_MS = 50;
/**
 * How often idle watchers get a progress notification. Each needs its own message, which costs far more than the change
 * itself, so about 100 are notified per second. Each watcher is still notified at least once a second, as long as that
 * takes less than a tenth of the member's time.
 */
const PROGRESS_MS_PER_WATCHER = 10;
const MAX_PROGRESS_MS = 1_000;
const MIN_PROGRESS_MS_PER_WATCHER = 0.05;

/**
 * All watches of a member (rule 24, watches without gaps).
 *
 * One scan follows the newest changes. Watchers that start in the past, or whose readers were slow, are behind it. A
 * second scan reads the history for them, beginning where the longest-waiting watcher left off, until it catches up
 * with the first scan. A watcher whose reader is slow is in neither scan, so it costs nothing until the reader is ready
 * again.
 */
export class WatchHub {
  readonly #port: WatchHubPort;
  readonly #watchers = new Set<Watcher>();
  #live: Scan;
  #history: Scan | null = null;
  #historyUntilMs = 0;
  /** Watchers that are waiting for the next scan of the history. The first one has waited longest. */
  readonly #behind = new Set<Watcher>();
  readonly #ages = new RevisionAges();
  #scheduled = false;
  #progressAtMs = 0;

  constructor(port: WatchHubPort) {
    this.#port = port;
    this.#live = this.#startScan(this.#head());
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
    return this.#ages.ageMs(this.#slowestRevision(), this.#port.nowMs());
  }

  /**
   * Begins a watch. Without `from`, it begins with the next change. Throws `SYNOD_ERR_COMPACTED` if the history does
   * not go back that far, and `SYNOD_ERR_BUSY` if there are too many watches.
   */
  watch(query: WatchRequest, reader: WatchReader): Watch {
    if (this.#watchers.size >= MAX_WATCHES)
      throw new SynodError("SYNOD_ERR_BUSY", `This member already serves ${MAX_WATCHES} watches.`);
    const from = query.from ?? this.#head();
    if (from.revision < this.#port.source().compactRevision) throw this.#compacted();
    const watcher = new Watcher({ ...query, from }, reader);
    this.#watchers.add(watcher);
    this.#place(watcher);
    return {
      from,
      position: () => watcher.next,
      resume: () => this.#resume(watcher),
      close: () => this.#remove(watcher),
    };
  }

  /** Delivers the changes since the last call. Call it after the state has changed. */
  changed(): void {
    const source = this.#port.source();
    const head = this.#head();
    if (this.#live.position.revision < source.compactRevision) this.#restart(head);
    const untilMs = this.#port.nowMs() + LIVE_BUDGET_MS;
    if (!this.#live.run(source, head, () => this.#port.nowMs() >= untilMs)) this.#schedule();
  }

  /** Sends progress notifications to idle watchers. Call it about every 50 ms. */
  tick(): void {
    const nowMs = this.#port.nowMs();
    this.#ages.note(this.#port.source().revision, nowMs);
    if (nowMs < this.#progressAtMs) return;
    // This also admits watchers that have just caught up.
    this.changed();
    if (this.#live.position.skip > 0) return;
    this.#progressAtMs = nowMs + progressIntervalMs(this.#watchers.size);
    this.#live.tellProgress();
  }

  /** Ends all watches. Their readers can continue on another member. */
  endAll(error: SynodError): void {
    for (const watcher of [...this.#watchers]) this.#end(watcher, error);
  }

  #head(): HistoryPosition {
    return { revision: this.#port.source().revision + 1, skip: 0 };
  }

  /** The next revision that the slowest watcher will receive. */
  #slowestRevision(): number {
    let slowest = this.#head().revision;
    for (const { next } of this.#watchers) slowest = Math.min(slowest, next.revision);
    return slowest;
  }

  #startScan(position: HistoryPosition): Scan {
    return new Scan(position, () => this.#port.random());
  }

  /** Resumes a watcher that left its scan because of backpressure from its reader. */
  #resume(watcher: Watcher): void {
    const isPaused = watcher.scan === null && !this.#behind.has(watcher) && this.#watchers.has(watcher);
    if (isPaused) this.#place(watcher);
  }

  /** Adds a watcher to the scan that will reach its position next. */
  #place(watcher: Watcher): void {
    const { position } = watcher;
    if (position.revision < this.#port.source().compactRevision) return this.#end(watcher, this.#compacted());
    if (!isBefore(position, this.#live.position)) this.#live.add(watcher);
    else if (this.#history !== null && !isBefore(position, this.#history.position)) this.#history.add(watcher);
    else this.#behind.add(watcher);
    this.#schedule();
  }

  #remove(watcher: Watcher): void {
    this.#watchers.delete(watcher);
    this.#behind.delete(watcher);
    watcher.scan?.remove(watcher);
  }

  #end(watcher: Watcher, error: SynodError): void {
    this.#remove(watcher);
    this.#port.ended(error);
    watcher.reader.ended(error);
  }

  /** History was compacted before the live scan read it. Watchers that have missed nothing continue. */
  #restart(head: HistoryPosition): void {
    const watchers = this.#live.takeAll();
    this.#live = this.#startScan(head);
    for (const watcher of watchers) this.#place(watcher);
  }

  #schedule(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    this.#port.defer(() => {
      this.#scheduled = false;
      this.changed();
      this.#readHistory();
    });
  }

  /** Reads the history for about a millisecond. */
  #readHistory(): void {
    const source = this.#port.source();
    const scan = this.#history ?? this.#startHistory();
    if (scan === null) return;
    const startedMs = this.#port.nowMs();
    const metLive =
      scan.position.revision < source.compactRevision ||
      scan.run(source, this.#live.position, () => this.#port.nowMs() >= startedMs + HISTORY_BUDGET_MS);
    const isOver = metLive || scan.isEmpty || (this.#behind.size > 0 && startedMs >= this.#historyUntilMs);
    if (isOver) {
      this.#history = null;
      for (const watcher of scan.takeAll()) this.#place(watcher);
    }
    if (this.#history !== null || this.#behind.size > 0) this.#schedule();
  }

  #startHistory(): Scan | null {
    const [first] = this.#behind;
    if (first === undefined) return null;
    const scan = this.#startScan(first.position);
    for (const watcher of this.#behind) {
      if (isBefore(watcher.position, first.position)) continue;
      this.#behind.delete(watcher);
      scan.add(watcher);
    }
    this.#history = scan;
    this.#historyUntilMs = this.#port.nowMs() + SCAN_SHARE_MS;
    return scan;
  }

  #compacted(): SynodError {
    const { compactRevision } = this.#port.source();
    return new SynodError("SYNOD_ERR_COMPACTED", undefined, { compactRevision });
  }
}

function progressIntervalMs(watchers: number): number {
  return Math.max(
    Math.min(watchers * PROGRESS_MS_PER_WATCHER, MAX_PROGRESS_MS),
    watchers * MIN_PROGRESS_MS_PER_WATCHER,
  );
}
