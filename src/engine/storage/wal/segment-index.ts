import { assert } from "../../../base/codec/assert.ts";
import { bound } from "../../../base/codec/bound.ts";
import type { WalRecord } from "../../../paxos/records.ts";
import { entrySlot } from "./wal-summary.ts";

/**
 * A `SlotRun` stops growing at this size, because it is always read from disk as a whole. A single batch can be larger.
 */
const RUN_BYTES = bound("runBytes", 256 * 1024, 512);

/** Entries that were written one after the other, for consecutive slots. */
export interface SlotRun {
  readonly segment: number;
  readonly firstSlot: number;
  lastSlot: number;
  /** `offset` to `end` is the byte range of the segment that holds these entries, perhaps among other records. */
  readonly offset: number;
  end: number;
}

/** Says where the entries of one segment are. If slots are in order, it needs one run for each 256 KiB. */
export class SegmentIndex {
  readonly #segment: number;
  readonly #runs: SlotRun[] = [];
  #end = 0;
  /** The offset after the last unreadable stretch of a salvaged segment, which no `SlotRun` may span; otherwise 0. */
  #wholeFrom = 0;
  #lowestSlot = Infinity;
  #highestSlot = 0;

  constructor(segment: number) {
    this.#segment = segment;
  }

  /** The runs, in the order in which they were written. */
  get runs(): readonly Readonly<SlotRun>[] {
    return this.#runs;
  }

  get lowestSlot(): number {
    return this.#lowestSlot;
  }

  /** The highest slot for whose entry the segment is needed; 0 if there is none. */
  get highestSlot(): number {
    return this.#highestSlot;
  }

  /** Where the last batch ends. */
  get end(): number {
    return this.#end;
  }

  /** Adds the next batch of the segment. */
  add({ records, offset, end }: { records: readonly WalRecord[]; offset: number; end: number }): void {
    assert(offset >= this.#end, "the batches of a segment do not overlap");
    if (offset !== this.#end) this.#wholeFrom = offset;
    this.#end = end;
    for (const record of records) {
      const slot = entrySlot(record);
      if (slot === 0) continue;
      this.#lowestSlot = Math.min(this.#lowestSlot, slot);
      this.#highestSlot = Math.max(this.#highestSlot, slot);
      const run = this.#runs.at(-1);
      const continues = run?.lastSlot === slot - 1 && run.offset >= this.#wholeFrom;
      if (continues && (run.end === end || end - run.offset <= RUN_BYTES.value)) {
        run.lastSlot = slot;
        run.end = end;
      } else {
        this.#runs.push({ segment: this.#segment, firstSlot: slot, lastSlot: slot, offset, end });
      }
    }
  }

  /** Records that this segment is needed only up to `slot`, because a later segment repeats the entries above it. */
  repeatedAbove(slot: number): void {
    this.#highestSlot = Math.min(this.#highestSlot, slot);
  }
}
