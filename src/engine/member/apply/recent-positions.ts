import type { ReplicatedState } from "../../state/replicated-state.ts";

type Position = Pick<ReplicatedState, "slot" | "revision" | "checksum">;

/** An archiver can be this many slots behind. Their positions take about 6 MiB. */
const KEPT_SLOTS = 256 * 1024;

/** Remembers the state's position after each recent slot. Peers and archivers compare theirs with it. */
export class RecentPositions {
  /** The slot of the snapshot that the state was loaded from; 0 if there was none. */
  readonly loadedSlot: number;
  /** The last slot with commands up to `loadedSlot`. The slots between the two all have the same position. */
  readonly #firstSlot: number;
  readonly #revisions: number[] = [];
  readonly #checksums: number[] = [];
  #count = 0;
  #lastCommandSlot = 0;

  constructor(loadedSlot: number, state: Position) {
    this.loadedSlot = loadedSlot;
    this.#firstSlot = state.slot;
    this.add(state);
  }

  /** The last slot with commands that is wholly applied. */
  get lastCommandSlot(): number {
    return this.#lastCommandSlot;
  }

  /** The state now includes the next slot. */
  add(state: Position): void {
    this.#revisions[this.#count % KEPT_SLOTS] = state.revision;
    this.#checksums[this.#count % KEPT_SLOTS] = state.checksum;
    this.#lastCommandSlot = state.slot;
    this.#count += 1;
  }

  /** Null if the slot is forgotten, or not applied yet. */
  at(slot: number): Position | null {
    const index = Math.max(0, slot - this.loadedSlot);
    if (slot < this.#firstSlot || index >= this.#count || index < this.#count - KEPT_SLOTS) return null;
    const place = index % KEPT_SLOTS;
    return { slot, revision: this.#revisions[place] as number, checksum: this.#checksums[place] as number };
  }
}
