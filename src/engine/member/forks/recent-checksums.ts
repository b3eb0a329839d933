import type { Slot } from "../../../paxos/ids.ts";

/** More slots than a cluster applies between two reports. */
const KEPT_SLOTS = 16_384;

/** The running checksum of a state after `slot`. */
export interface Checkpoint {
  readonly slot: Slot;
  readonly checksum: number;
}

/** The checksums of this member's state after each of the slots that it applied last. */
export class RecentChecksums {
  readonly #ring = new Uint32Array(KEPT_SLOTS);
  #first = 1;
  #last = 0 as Slot;

  /** A snapshot skips slots. The checksums below it are then forgotten. */
  add(slot: Slot, checksum: number): void {
    if (slot > this.#last + 1) this.#first = slot;
    this.#last = slot;
    this.#ring[slot % KEPT_SLOTS] = checksum;
  }

  get newest(): Checkpoint {
    return { slot: this.#last, checksum: this.at(this.#last) ?? 0 };
  }

  at(slot: Slot): number | undefined {
    const isKept = this.#first <= slot && slot <= this.#last && this.#last - slot < KEPT_SLOTS;
    return isKept ? this.#ring[slot % KEPT_SLOTS] : undefined;
  }
}
