/** The parts of the state that `HistoryKeeper` uses. */
export interface HistoryView {
  readonly revision: number;
  readonly compactRevision: number;
  /** `history` is the memory that history uses, in bytes. */
  readonly bytes: { readonly history: number };
}

export interface HistoryKeeperDeps {
  nowMs(): number;
  history(): HistoryView;
  /** Whether this member leads and all members understand compaction. */
  mayCompact(): boolean;
  /** Whether the last compaction is still freeing memory. */
  isFreeing(): boolean;
  /** Whether some member is close to its quota, so that history must be compacted to make room. */
  isTight(): boolean;
  /** Proposes a compaction. `done` is called once it is applied or has failed. */
  compact(revision: number, done: () => void): void;
}

export interface HistoryLimits {
  /** How long history is kept, in milliseconds. */
  readonly keepMs: number;
  readonly maxBytes: number;
}

/**
 * Ten minutes. Watchers reconnect within seconds. Every five minutes, the Kubernetes API server compacts history older
 * than five minutes. Its requests fail if history is compacted sooner.
 */
export const DEFAULT_KEEP_HISTORY_MS = 10 * 60 * 1_000;

/** How many times the keeper samples the revision per retention period. */
const NOTES = 10;

/**
 * Decides when history is compacted (rule 15a, full memory). It drops expired history, the older half when there is too
 * much of it, and all of it when a member is close to its quota. Only the leader proposes a compaction. All members
 * periodically record the current revision, so a new leader continues where the last one stopped. After a restart, all
 * history is treated as new.
 */
export class HistoryKeeper {
  readonly #deps: HistoryKeeperDeps;
  readonly #limits: HistoryLimits;
  /** Revision samples, oldest first. */
  readonly #notes: { readonly atMs: number; readonly revision: number }[] = [];
  #compacting = false;

  constructor(deps: HistoryKeeperDeps, limits: HistoryLimits) {
    this.#deps = deps;
    this.#limits = limits;
  }

  /** Call this often: the shorter the interval, the sooner memory is freed. */
  tick(): void {
    const history = this.#deps.history();
    this.#note(history.revision);
    if (this.#compacting || !this.#deps.mayCompact()) return;
    const revision = Math.max(this.#expired(), this.#surplus(history));
    if (revision <= history.compactRevision) return;
    this.#compacting = true;
    this.#deps.compact(revision, () => (this.#compacting = false));
  }

  #note(revision: number): void {
    const nowMs = this.#deps.nowMs();
    const last = this.#notes.at(-1);
    if (last === undefined || nowMs - last.atMs >= this.#limits.keepMs / NOTES)
      this.#notes.push({ atMs: nowMs, revision });
    // Keep only the newest of the samples that are past the retention period.
    while (this.#notes[1] !== undefined && nowMs - this.#notes[1].atMs >= this.#limits.keepMs) this.#notes.shift();
  }

  /** History before the returned revision has expired. Returns 0 if nothing has. */
  #expired(): number {
    const [oldest] = this.#notes;
    const expired = oldest !== undefined && this.#deps.nowMs() - oldest.atMs >= this.#limits.keepMs;
    return expired ? oldest.revision : 0;
  }

  /** The revision to compact to so that history fits its memory budget; 0 if it already fits. */
  #surplus({ revision, compactRevision, bytes }: HistoryView): number {
    if (bytes.history === 0 || this.#deps.isFreeing()) return 0;
    if (this.#deps.isTight()) return revision;
    return bytes.history < this.#limits.maxBytes ? 0 : Math.ceil((compactRevision + revision) / 2);
  }
}
