import { DEFAULT_KEEP_HISTORY_MS } from "../../base/defaults.ts";
import type { MemberClock } from "../../engine/member/member-parts.ts";
import type { Member } from "../../engine/member/member.ts";
import type { StoreState } from "../store-state.ts";
import { encodeCommand, NO_RETRY } from "../commands.ts";

/** How much history to keep while it fits in memory. The time can be infinite. */
export type Retention = { readonly ms: number } | { readonly revisions: number };

export interface HistoryOptions {
  /** How much history is kept. Default: an hour. */
  readonly retention?: Retention | undefined;
  /** The space for this member's WAL and snapshots. Default: no limit. */
  readonly disk?: { readonly usableBytes: number } | undefined;
  /** Called when a lack of space made this member compact to `revision`, which the retention would have kept. */
  readonly retentionCut?: (revision: number, lack: "memory" | "disk space") => void;
}

/**
 * The share of the disk that the state may take. The disk must hold the WAL and two snapshots, and each snapshot
 * includes all history.
 */
const DISK_SHARE = 1 / 3;

// The following are shares of the smallest memory quota among the members. If `DISK_SHARE` of the disk is less than
// that quota, all but `TIGHT_SHARE` are shares of that space instead.
/**
 * Once the state takes this share, old history is compacted early. The rest is room for bursts, and for writes during a
 * snapshot.
 */
const ROOMY_SHARE = 0.8;
/**
 * History may keep this share of the state size that both memory and disk allow, even if the state is above
 * `ROOMY_SHARE`.
 */
const MIN_HISTORY_SHARE = 0.1;
/** Once the state takes this share, even the newest history is compacted. */
export const TIGHT_SHARE = 0.95;
/**
 * A compaction frees extra room, so that not every write needs another one: this share of the state size that both
 * memory and disk allow.
 */
const STEP_SHARE = 0.02;

/**
 * How often a retention by revisions is applied. etcd uses this interval, so its clients expect that a burst of writes
 * does not end their watches at once.
 */
const COUNT_REVISIONS_MS = 5 * 60 * 1_000;

/** How many times the compactor samples the revision per retention period. */
const NOTES = 10;

/**
 * Decides when history is compacted (rule 15a, full memory). It drops expired history, and as much of the oldest as
 * memory and disk require. Only the leader proposes a compaction. All members periodically record the current revision,
 * so a new leader continues where the last one stopped. After a restart, all history is treated as new.
 */
export class Compactor {
  readonly #member: Member<StoreState>;
  readonly #clock: Pick<MemberClock, "nowMs">;
  readonly #retentionCut: HistoryOptions["retentionCut"];
  readonly #disk: HistoryOptions["disk"];
  readonly #retention: Retention;
  /** Revision samples, oldest first. */
  readonly #notes: { readonly atMs: number; readonly revision: number }[] = [];
  #counted: { readonly atMs: number; readonly revision: number } | null = null;
  #compacting = false;

  constructor(
    member: Member<StoreState>,
    clock: Pick<MemberClock, "nowMs">,
    { retention, disk, retentionCut }: HistoryOptions,
  ) {
    this.#member = member;
    this.#clock = clock;
    this.#disk = disk;
    this.#retentionCut = retentionCut;
    this.#retention = retention ?? { ms: DEFAULT_KEEP_HISTORY_MS };
  }

  /** Whether writes may soon need a compaction from this member. */
  get isShortOfRoom(): boolean {
    return this.#member.mayPropose && this.#member.memory.own.usedBytes >= ROOMY_SHARE * this.#budget;
  }

  /** On the leader, proposes a compaction if one is due. The more often it is called, the sooner memory is freed. */
  tick(): void {
    const history = this.#member.state;
    const keep = this.#retention;
    const expired = "ms" in keep ? this.#olderThan(keep.ms) : this.#beyond(keep.revisions);
    if (this.#compacting || !this.#member.mayPropose) return;
    const revision = Math.max(expired, this.#surplus(history));
    if (revision <= history.compactRevision) return;
    this.#compacting = true;
    const lack = this.#budget < this.#member.memory.smallestQuota ? "disk space" : "memory";
    const command = encodeCommand({ type: "compact", revision, retry: NO_RETRY });
    this.#member.writes.submitAsLeader(command, (outcome) => {
      this.#compacting = false;
      if (revision > expired && "type" in outcome && outcome.type === "compacted") this.#retentionCut?.(revision, lack);
    });
  }

  /** The size of a state for which both memory and disk have room. */
  get #budget(): number {
    return Math.min(this.#member.memory.smallestQuota, DISK_SHARE * (this.#disk?.usableBytes ?? Infinity));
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

  /** The compaction point that keeps the last `revisions` revisions. */
  #beyond(revisions: number): number {
    const atMs = this.#clock.nowMs();
    this.#counted ??= { atMs, revision: 0 };
    if (atMs - this.#counted.atMs >= COUNT_REVISIONS_MS)
      this.#counted = { atMs, revision: this.#member.state.revision - revisions };
    return this.#counted.revision;
  }

  /** The revision to compact to so that the state fits; 0 if it already fits. */
  #surplus({ revision, compactRevision, heldRevision, history, bytes }: StoreState): number {
    const { own, smallestQuota: quota } = this.#member.memory;
    const budget = this.#budget;
    if (!this.isShortOfRoom || this.#member.applier.freeing) return 0;
    const readable = history.bytesBetween(compactRevision, revision + 1);
    if (readable === 0) return 0;
    const lastToFree = (excess: number): number =>
      history.revisionReaching(compactRevision, Math.min(readable, excess + STEP_SHARE * budget));

    // Compact even the newest history if memory use reaches `TIGHT_SHARE`. History that is kept only for slow readers
    // does not count: `HistoryHolds` frees it, so readers never shorten the retention.
    const urgent = own.usedBytes - history.bytesBetween(heldRevision, compactRevision) - TIGHT_SHARE * quota;
    if (urgent >= 0) return Math.min(revision, lastToFree(urgent) + 1);

    // Find how much room `ROOMY_SHARE` leaves for readable history. History that is already compacted does not count,
    // because a snapshot keeps it only for a while.
    const rest = own.usedBytes - bytes.history;
    const room = ROOMY_SHARE * budget - rest;
    const excess = readable - Math.max(room, MIN_HISTORY_SHARE * budget);
    if (excess < 0) return 0;
    // Keep the newest of the revisions that would have to be compacted, because it may be a huge delete that somebody
    // wants to undo.
    const target = lastToFree(excess) - 1;
    return history.bytesBetween(compactRevision, target) > 0 ? target : 0;
  }
}
