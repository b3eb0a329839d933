import { DEFAULT_KEEP_HISTORY_MS } from "../../base/defaults.ts";
import type { MemberClock } from "../../engine/member/member-parts.ts";
import type { Member } from "../../engine/member/member.ts";
import type { StoreState } from "../store-state.ts";
import { encodeCommand, NO_RETRY } from "../commands.ts";

/** How much history to keep while it fits in memory. The time can be infinite. */
export type Retention = { readonly ms: number } | { readonly revisions: number };

/** etcd counts revisions at this interval, so its clients expect that a burst of writes does not end their watches. */
const COUNT_REVISIONS_MS = 5 * 60 * 1_000;

/** How many times the keeper samples the revision per retention period. */
const NOTES = 10;

/**
 * Decides when history is compacted (rule 15a, full memory). It drops expired history, the older half when there is too
 * much of it, and all of it when a member is close to its quota. Only the leader proposes a compaction. All members
 * periodically record the current revision, so a new leader continues where the last one stopped. After a restart, all
 * history is treated as new.
 */
export class HistoryKeeper {
  readonly #member: Member<StoreState>;
  readonly #clock: Pick<MemberClock, "nowMs">;
  readonly #maxBytes: number;
  readonly #retention: Retention;
  /** Revision samples, oldest first. */
  readonly #notes: { readonly atMs: number; readonly revision: number }[] = [];
  #counted: { readonly atMs: number; readonly revision: number } | null = null;
  #compacting = false;

  constructor(member: Member<StoreState>, clock: Pick<MemberClock, "nowMs">, maxBytes: number, retention?: Retention) {
    this.#member = member;
    this.#clock = clock;
    this.#maxBytes = maxBytes;
    this.#retention = retention ?? { ms: DEFAULT_KEEP_HISTORY_MS };
  }

  /** Call this often: the shorter the interval, the sooner memory is freed. */
  tick(): void {
    const history = this.#member.state;
    const keep = this.#retention;
    const expired = "ms" in keep ? this.#olderThan(keep.ms) : this.#beyond(keep.revisions);
    if (this.#compacting || !this.#member.mayPropose) return;
    const revision = Math.max(expired, this.#surplus(history));
    if (revision <= history.compactRevision) return;
    this.#compacting = true;
    const command = encodeCommand({ type: "compact", revision, retry: NO_RETRY });
    this.#member.writeAsLeader(command, () => (this.#compacting = false));
  }

  /** History before the returned revision has expired. Returns 0 if nothing has. */
  #olderThan(keepMs: number): number {
    const { revision } = this.#member.state;
    const nowMs = this.#clock.nowMs();
    const last = this.#notes.at(-1);
    if (last === undefined || nowMs - last.atMs >= keepMs / NOTES) this.#notes.push({ atMs: nowMs, revision });
    // Keep only the newest of the samples that are past the retention period.
    while (this.#notes[1] !== undefined && nowMs - this.#notes[1].atMs >= keepMs) this.#notes.shift();
    const [oldest] = this.#notes;
    return oldest !== undefined && nowMs - oldest.atMs >= keepMs ? oldest.revision : 0;
  }

  /** The same for a number of revisions. */
  #beyond(revisions: number): number {
    const atMs = this.#clock.nowMs();
    this.#counted ??= { atMs, revision: 0 };
    if (atMs - this.#counted.atMs >= COUNT_REVISIONS_MS)
      this.#counted = { atMs, revision: this.#member.state.revision - revisions };
    return this.#counted.revision;
  }

  /** The revision to compact to so that history fits its memory budget; 0 if it already fits. */
  #surplus({ revision, compactRevision, bytes }: StoreState): number {
    if (bytes.history === 0 || this.#member.freeing) return 0;
    if (this.#member.memory.tight) return revision;
    return bytes.history < this.#maxBytes ? 0 : Math.ceil((compactRevision + revision) / 2);
  }
}
