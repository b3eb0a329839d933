import { assert } from "../../../base/codec/assert.ts";
import { join, segmentName } from "../directory/directory-layout.ts";
import type { FileSystem } from "../interface.ts";
import type { SegmentIndex, SlotRun } from "./segment-index.ts";

/** What `SegmentList` needs to know about a segment to find its entries, and to delete it at the right time. */
export interface SegmentEntry {
  readonly segment: number;
  readonly sizeBytes: number;
  readonly index: SegmentIndex;
}

/** The segments of the WAL, oldest first. */
export class SegmentList {
  readonly #fileSystem: FileSystem;
  readonly #directory: string;
  readonly #segments: SegmentEntry[];
  /** Settles when the last truncation has ended. They run one at a time. */
  #truncating: Promise<void> = Promise.resolve();
  #truncatedThrough = 0;
  /** Segments up to this number are deleted, or about to be. */
  #deletedSegment = 0;
  /** Entries up to this slot may be corrupt, so they are not kept for peers. */
  #suspectThrough = 0;
  /**
   * `truncate` keeps the entries above this slot for lagging peers and backup archivers, unless a repair has marked
   * them as suspect.
   */
  keptAbove = Infinity;

  constructor(fileSystem: FileSystem, directory: string, segments: readonly SegmentEntry[]) {
    this.#fileSystem = fileSystem;
    this.#directory = directory;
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

  get all(): readonly SegmentEntry[] {
    return this.#segments;
  }

  get highestSlot(): number {
    return this.#segments.reduce((highest, { index }) => Math.max(highest, index.highestSlot), 0);
  }

  keeps({ segment }: SegmentEntry): boolean {
    return segment > this.#deletedSegment;
  }

  /** The next segment repeats all entries above `slot`, so a snapshot of that slot replaces the present segments. */
  repeatedAbove(slot: number): void {
    this.#suspectThrough = slot;
    for (const { index } of this.#segments) index.repeatedAbove(slot);
  }

  /**
   * Frees the unused end of each segment but the newest, so that a restart takes no space. The durable header of the
   * next segment says where each one ends. So it does not matter whether the new size survives a crash.
   */
  async trim(): Promise<void> {
    await this.#truncating;
    for (const [place, entry] of this.#segments.slice(0, -1).entries()) {
      const { segment, sizeBytes, index } = entry;
      if (sizeBytes === index.end) continue;
      const file = await this.#fileSystem.open(join(this.#directory, segmentName(segment)), "write");
      await file
        .truncate(index.end)
        .then(() => file.datasync())
        .finally(() => file.close());
      this.#segments[place] = { ...entry, sizeBytes: index.end };
    }
  }

  add(segment: SegmentEntry): void {
    assert(segment.segment > (this.#segments.at(-1)?.segment ?? 0), "segments are listed oldest first");
    this.#segments.push(segment);
  }

  /**
   * Finds the newest record of `fromSlot`; null if there is none. The run starts at that slot. It ends at `throughSlot`
   * or earlier, and always before the first slot that was written again later.
   */
  find(fromSlot: number, throughSlot: number): SlotRun | null {
    let lastSlot = throughSlot;
    for (const { index } of this.#segments.toReversed()) {
      if (index.lowestSlot > fromSlot) {
        lastSlot = Math.min(lastSlot, index.lowestSlot - 1);
        continue;
      }
      for (const run of index.runs.toReversed()) {
        if (run.firstSlot > fromSlot) lastSlot = Math.min(lastSlot, run.firstSlot - 1);
        else if (run.lastSlot >= fromSlot)
          return { ...run, firstSlot: fromSlot, lastSlot: Math.min(lastSlot, run.lastSlot) };
      }
    }
    return null;
  }

  /** Whether there is a record for each slot from `fromSlot` to `throughSlot`. */
  holds(fromSlot: number, throughSlot: number): boolean {
    let next = fromSlot;
    while (next <= throughSlot) next = (this.find(next, throughSlot)?.lastSlot ?? Infinity) + 1;
    return next !== Infinity;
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
   * outlives the log). Each deletion is durable before the next one, so that a crash leaves no gap in the WAL.
   */
  truncate(slot: number, before: number): Promise<void> {
    const through = Math.min(slot, Math.max(this.keptAbove, this.#suspectThrough));
    this.#truncatedThrough = Math.max(this.#truncatedThrough, through);
    const done = this.#truncating.then(() => this.#truncate(through, before));
    this.#truncating = done.catch(() => {});
    return done;
  }

  async #truncate(slot: number, before: number): Promise<void> {
    for (;;) {
      const oldest = this.#segments[0];
      if (oldest === undefined || oldest.segment >= before || oldest.index.highestSlot > slot) return;
      this.#deletedSegment = oldest.segment;
      await this.#fileSystem.remove(join(this.#directory, segmentName(oldest.segment)));
      await this.#fileSystem.syncDirectory(this.#directory);
      this.#segments.shift();
    }
  }
}
