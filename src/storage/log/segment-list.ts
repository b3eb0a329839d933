import { join, segmentName } from "../folder/folder-layout.ts";
import type { FileSystem } from "../interface.ts";
import type { SegmentIndex, SlotRun } from "./segment-index.ts";

/** What `SegmentList` needs to know about a segment to find its entries, and to delete it at the right time. */
export interface SegmentEntry {
  readonly segment: number;
  readonly sizeBytes: number;
  readonly index: SegmentIndex;
}

/** The segments of the log, oldest first. */
export class SegmentList {
  readonly #fileSystem: FileSystem;
  readonly #folder: string;
  readonly #segments: SegmentEntry[];
  /** Settles when the last truncation has ended. They run one at a time. */
  #truncating: Promise<void> = Promise.resolve();
  #truncatedThrough = 0;
  /** No truncation deletes an entry above this slot. */
  keptAbove = Infinity;

  constructor(fileSystem: FileSystem, folder: string, segments: readonly SegmentEntry[]) {
    this.#fileSystem = fileSystem;
    this.#folder = folder;
    this.#segments = [...segments];
  }

  get count(): number {
    return this.#segments.length;
  }

  get bytes(): number {
    return this.#segments.reduce((sum, segment) => sum + segment.sizeBytes, 0);
  }

  /** Entries up to this slot may be deleted at any moment, or are gone. */
  get truncatedThrough(): number {
    return this.#truncatedThrough;
  }

  add(segment: SegmentEntry): void {
    this.#segments.push(segment);
  }

  /**
   * Finds the newest record of `fromSlot`; null if there is none. The run starts at that slot. It ends at `throughSlot`
   * or earlier, and always before the first slot that was written again later.
   */
  find(fromSlot: number, throughSlot: number): SlotRun | null {
    let lastSlot = throughSlot;
    for (const { index } of this.#segments.toReversed()) {
      for (const run of index.runs.toReversed()) {
        if (run.firstSlot > fromSlot) lastSlot = Math.min(lastSlot, run.firstSlot - 1);
        else if (run.lastSlot >= fromSlot)
          return { ...run, firstSlot: fromSlot, lastSlot: Math.min(lastSlot, run.lastSlot) };
      }
    }
    return null;
  }

  /** Like `find`, but adds the runs that follow in the same file, as long as all of it fits in `maxBytes`. */
  findMany(fromSlot: number, throughSlot: number, maxBytes: number): SlotRun | null {
    let run = this.find(fromSlot, throughSlot);
    while (run !== null && run.lastSlot < throughSlot && run.end - run.offset < maxBytes) {
      const next = this.find(run.lastSlot + 1, throughSlot);
      if (next?.segment !== run.segment || next.offset < run.offset || next.end - run.offset > maxBytes) break;
      run = { ...run, lastSlot: next.lastSlot, end: Math.max(run.end, next.end) };
    }
    return run;
  }

  /**
   * Deletes the oldest segments up to the first one that has an entry above `slot`. Segment `before` and later ones are
   * kept, because the durable header of `before` repeats the promises in the deleted segments (rule 21, promise
   * outlives the log). Each deletion is durable before the next one, so that a crash leaves no gap in the log.
   */
  truncate(slot: number, before: number): Promise<void> {
    const through = Math.min(slot, this.keptAbove);
    this.#truncatedThrough = Math.max(this.#truncatedThrough, through);
    const done = this.#truncating.then(() => this.#truncate(through, before));
    this.#truncating = done.catch(() => {});
    return done;
  }

  async #truncate(slot: number, before: number): Promise<void> {
    for (;;) {
      const oldest = this.#segments[0];
      if (oldest === undefined || oldest.segment >= before || oldest.index.highestSlot > slot) return;
      await this.#fileSystem.remove(join(this.#folder, segmentName(oldest.segment)));
      await this.#fileSystem.syncFolder(this.#folder);
      this.#segments.shift();
    }
  }
}
