import type { Member } from "../../engine/member/member.ts";
import { MAX_OVERSHOOT } from "../../engine/member/quota/memory-quota.ts";
import type { StoreState } from "../store-state.ts";
import { TIGHT_SHARE } from "./auto-compaction.ts";
import type { WatchHub } from "./watches/watch-hub.ts";

/** However full the state is, it may grow by this share of the quota before a slow reader loses its history. */
const GRACE_SHARE = 0.05;

/**
 * Keeps compacted history in this member's memory while open watches and responses need it (rule 24, watches without
 * gaps). So the leader needs to know nothing about readers, and no reader delays a compaction or a write. When memory
 * is short, the readers that are furthest behind lose their history.
 */
export class HistoryHolds {
  readonly #member: Member<StoreState>;
  readonly #watches: WatchHub;
  readonly #responses = new Set<{ readonly revision: number }>();
  /**
   * The state's lowest memory use since compacted history began to be held for readers. `GRACE_SHARE` counts from here.
   */
  #lowestBytes = Infinity;

  constructor(member: Member<StoreState>, watches: WatchHub) {
    this.#member = member;
    this.#watches = watches;
  }

  get isHolding(): boolean {
    const { heldRevision, compactRevision } = this.#member.state;
    return heldRevision < compactRevision;
  }

  /** Holds the history from `revision` on, until the returned function is called. */
  add(revision: number): () => void {
    const hold = { revision };
    this.#responses.add(hold);
    return () => void this.#responses.delete(hold);
  }

  /** Holds all history if there are readers. The next `tick` narrows the hold to the revisions that they need. */
  beforeCompaction(): void {
    this.#member.state.history.holdFrom(this.#watches.size + this.#responses.size > 0 ? 0 : Infinity);
  }

  /** Frees compacted history that no reader needs any more, or that no longer fits in memory. Call it often. */
  tick(): void {
    if (this.isHolding) {
      this.#member.state.history.holdFrom(Math.max(this.#needed(), this.#affordable()));
      this.#member.reclaim();
    }
    if (!this.isHolding) this.#lowestBytes = Infinity;
  }

  #needed(): number {
    const { heldRevision } = this.#member.state;
    let needed = this.#watches.neededRevision();
    for (const { revision } of this.#responses) if (revision >= heldRevision) needed = Math.min(needed, revision);
    return needed;
  }

  /** The oldest revision whose history still fits in memory; 0 if none has to be freed now. */
  #affordable(): number {
    const { state, memory } = this.#member;
    const { freeing } = this.#member.applier;
    const { usedBytes } = memory.own;
    const quotaBytes = memory.smallestQuota;
    const grace = GRACE_SHARE * quotaBytes;
    this.#lowestBytes = Math.min(this.#lowestBytes, usedBytes, MAX_OVERSHOOT * quotaBytes);
    const excess = usedBytes - Math.max(TIGHT_SHARE * quotaBytes, this.#lowestBytes + grace);
    if (excess <= 0 || freeing) return 0;
    const revision = state.history.revisionReaching(state.heldRevision, excess) + 1;
    // Keep the changes that up-to-date watches have not seen yet, until the state has grown by twice `grace`. Freeing
    // them would end all watches, even idle ones.
    return excess < grace ? Math.min(revision, this.#watches.liveRevision) : revision;
  }
}
