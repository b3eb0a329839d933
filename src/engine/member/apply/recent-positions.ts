import type { ReplicatedState } from "../../state/replicated-state.ts";

type Position = Pick<ReplicatedState, "slot" | "revision" | "checksum">;

/**
 * For how many recent slots the revision and checksum are kept (about 6 MiB). This limits how far behind a backup
 * archiver can be.
 */
const KEPT_SLOTS = 256 * 1024;

/** Remembers the state's revision and checksum after each recent slot, for comparison with peers and archivers. */
export class RecentPositions {
  /** The slot of the snapshot that the state was loaded from; 0 if there was none. */
  readonly loadedSlot: number;
  /**
   * The oldest slot that `at` can answer for: the last one with commands in the loaded snapshot. Revision and checksum
   * do not change between it and `loadedSlot`.
   */
  readonly #firstSlot: number;
  readonly #revisions: number[] = [];
  readonly #checksums: number[] = [];
  /** `ReplicatedState.logChecksum` after each slot. Empty unless the state machine has `runsUserCode`. */
  readonly #logChecksums: number[] = [];
  #count = 0;
  #lastCommandSlot = 0;

  constructor(loadedSlot: number, state: ReplicatedState) {
    this.loadedSlot = loadedSlot;
    this.#firstSlot = Math.min(state.slot, loadedSlot);
    this.add(state);
  }

  /** The last slot with commands that is wholly applied. */
  get lastCommandSlot(): number {
    return this.#lastCommandSlot;
  }

  /** Records the state's revision and checksums. Call it once after each applied slot. */
  add(state: ReplicatedState): void {
    this.#revisions[this.#count % KEPT_SLOTS] = state.revision;
    this.#checksums[this.#count % KEPT_SLOTS] = state.checksum;
    if (state.machine.runsUserCode) this.#logChecksums[this.#count % KEPT_SLOTS] = state.logChecksum;
    this.#lastCommandSlot = state.slot;
    this.#count += 1;
  }

  /** The state's revision and checksum after `slot`. Null if the slot is too old, or not applied yet. */
  at(slot: number): Position | null {
    const place = this.#placeOf(slot);
    if (place === null) return null;
    return { slot, revision: this.#revisions[place] as number, checksum: this.#checksums[place] as number };
  }

  /** Like `at`, for `ReplicatedState.logChecksum`. */
  logChecksumAt(slot: number): number | null {
    const place = this.#placeOf(slot);
    return place === null ? null : (this.#logChecksums[place] ?? (this.#checksums[place] as number));
  }

  #placeOf(slot: number): number | null {
    const index = Math.max(0, slot - this.loadedSlot);
    const isKept = slot >= this.#firstSlot && index < this.#count && index >= this.#count - KEPT_SLOTS;
    return isKept ? index % KEPT_SLOTS : null;
  }
}
