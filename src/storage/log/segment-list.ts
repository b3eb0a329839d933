import { join, segmentName } from "../folder/folder-layout.ts";
import type { FileSystem } from "../interface.ts";

/** What `SegmentList` needs to know about a segment to delete it at the right time. */
export interface SegmentEntry {
  readonly segment: number;
  readonly sizeBytes: number;
  /** The highest slot of an `accepted` or `learned` record in it; 0 if there is none. */
  highestSlot: number;
}

/** The segments of the log, oldest first. */
export class SegmentList {
  readonly #fileSystem: FileSystem;
  readonly #folder: string;
  readonly #segments: SegmentEntry[];
  /** Settles when the last cut has ended. Cuts run one at a time. */
  #cutting: Promise<void> = Promise.resolve();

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

  add(segment: SegmentEntry): void {
    this.#segments.push(segment);
  }

  noteSlot(slot: number): void {
    const last = this.#segments.at(-1);
    if (last !== undefined) last.highestSlot = Math.max(last.highestSlot, slot);
  }

  /**
   * Deletes the oldest segments up to the first one that has an entry above `slot`. Segment `before` and later ones are
   * kept, because the durable header of `before` repeats the promises in the deleted segments (rule 21, promise
   * outlives the log). Each deletion is durable before the next one, so that a crash leaves no gap in the log.
   */
  cut(slot: number, before: number): Promise<void> {
    const done = this.#cutting.then(() => this.#cut(slot, before));
    this.#cutting = done.catch(() => {});
    return done;
  }

  async #cut(slot: number, before: number): Promise<void> {
    for (;;) {
      const oldest = this.#segments[0];
      if (oldest === undefined || oldest.segment >= before || oldest.highestSlot > slot) return;
      await this.#fileSystem.remove(join(this.#folder, segmentName(oldest.segment)));
      await this.#fileSystem.syncFolder(this.#folder);
      this.#segments.shift();
    }
  }
}
