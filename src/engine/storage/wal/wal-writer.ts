import type { Timers } from "../../../base/time/clock.ts";
import { assert } from "../../../base/codec/assert.ts";
import { ByteWriter } from "../../../base/codec/byte-writer.ts";
import type { Slot } from "../../../paxos/ids.ts";
import type { WalRecord } from "../../../paxos/records.ts";
import { type Batch, batchBytes, encodeBatch, type WalPosition } from "./batch-codec.ts";
import { join, segmentName } from "../directory/directory-layout.ts";
import type { DurableWriter, FileHandle, StorageListener, WriteDone } from "../interface.ts";
import type { WalSummary } from "./wal-summary.ts";
import type { WalDirectory } from "./read-entries.ts";
import { type EncodedRecords, encodeRecords, RecordQueue } from "./record-queue.ts";
import { SEGMENT_HEADER_BYTES, writeSegmentHeader } from "./segment-header.ts";
import { isNoSpace } from "../errors.ts";
import { SectorBuffer } from "./sector.ts";
import { SegmentIndex } from "./segment-index.ts";
import type { SegmentList } from "./segment-list.ts";
import { type BlankRange, type BlankSegment, SegmentAllocator } from "./segment-allocator.ts";

/** On a full disk, WAL space counts as scarce when less than this fraction of a segment is left. */
const SCARCE_SHARE = 0.25;
/** How often to retry a batch for which the disk has no space at all. */
const SPACE_RETRY_MS = 500;

export interface WalWriterOptions extends WalDirectory {
  readonly listener: StorageListener;
  readonly timers: Timers;
  readonly segmentBytes: number;
  readonly maxBatchBytes: number;
  /**
   * How long the WAL must be idle, in milliseconds, before it writes an end marker: an empty batch which proves that
   * the last one was synced. At most 100 (rule 14, corrupt disk).
   */
  readonly endMarkerAfterMs: number;
  /** The summary of the existing WAL. */
  readonly summary: WalSummary;
  readonly segments: SegmentList;
  /** Where the last completed sync ended, and the numbers of the next batch, record and segment. */
  readonly synced: WalPosition;
  readonly nextSequence: number;
  readonly nextRecord: number;
  readonly nextSegment: number;
  /** The slot of the newest durable snapshot; 0 if there is none. */
  readonly snapshotSlot: () => Slot;
}

interface CurrentSegment {
  readonly segment: number;
  readonly file: FileHandle;
  readonly sizeBytes: number;
  readonly index: SegmentIndex;
  /** The position of the next batch. */
  end: number;
  /** The space that no write has touched, not even a running or a failed one. */
  readonly blank: BlankRange;
}

/**
 * The records of a batch. A repair sets `repeatsAbove`: the batch then rewrites all entries above that slot, in a new
 * segment.
 */
type BatchRecords = EncodedRecords & { readonly repeatsAbove?: Slot };

interface PendingRepeat {
  readonly batch: BatchRecords;
  /** The last record that was appended before the repair's `batch`, which is written once that record is durable. */
  readonly after: number;
  readonly done: PromiseWithResolvers<void>;
}

/**
 * Appends batches to the WAL with group commit: one write and one fdatasync at a time, while new records queue up for
 * the next batch. A batch that does not fit into the current segment, or whose sync failed, opens a new segment.
 */
export class WalWriter {
  readonly #options: WalWriterOptions;
  readonly #allocator: SegmentAllocator;
  readonly #disk: DurableWriter;
  readonly #queue = new RecordQueue();
  readonly #sectors = new SectorBuffer();
  #current: CurrentSegment | null = null;
  #synced: WalPosition;
  #nextSequence: number;
  #nextRecord: number;
  #nextSegment: number;
  /** Record numbers as the core counts them, from 1 in each boot. */
  #appended = 0;
  #durable = 0;
  #busy = false;
  /** Resolves the promise returned by `close` once the in-flight batch finishes. */
  #onIdle: () => void = () => {};
  #failed = false;
  #closing = false;
  #endMarkerDue = false;
  #repeat: PendingRepeat | null = null;
  #cancelEndMarker: (() => void) | null = null;
  #endPause: () => void = () => {};
  #syncs = 0;
  #recordBytes = 0;

  constructor(options: WalWriterOptions) {
    this.#options = options;
    this.#allocator = new SegmentAllocator({ ...options, onDiskFull: (full) => options.listener.onDiskFull?.(full) });
    this.#disk = options.fileSystem.durableWriter();
    this.#synced = options.synced;
    this.#nextSequence = options.nextSequence;
    this.#nextRecord = options.nextRecord;
    this.#nextSegment = options.nextSegment;
  }

  get stats() {
    const records = this.#nextRecord - 1;
    const current = this.#current;
    const roomBytes = this.#allocator.readyBytes + (current === null ? 0 : current.sizeBytes - current.end);
    const { full } = this.#allocator;
    const scarce = full && roomBytes < this.#options.segmentBytes * SCARCE_SHARE;
    return {
      records,
      full,
      scarce,
      syncs: this.#syncs,
      waitingBytes: this.#queue.bytes,
      recordBytes: this.#recordBytes,
    };
  }

  /**
   * The newest segment with a durable header. That header repeats all earlier promises, so older segments may be
   * deleted.
   */
  get syncedSegment(): number {
    return this.#synced.segment;
  }

  /** The sequence number of the last synced batch. */
  get syncedBatch(): number {
    return this.#nextSequence - 1;
  }

  get blanks(): BlankRange[] {
    return this.#current === null ? [] : [this.#current.blank, ...this.#allocator.blanks];
  }

  renewBlanks(): Promise<void> {
    return this.#allocator.renew();
  }

  /** See `Storage.rewriteWal`. The records form one batch, so a crash leaves all of them or none. */
  repeatAbove(slot: Slot, records: readonly WalRecord[]): Promise<void> {
    assert(this.#repeat === null && !this.#closing, "an open WAL is rewritten once at a time");
    if (this.#failed) return Promise.reject(new Error("The WAL has failed."));
    const batch = { ...encodeRecords(records, new ByteWriter()), repeatsAbove: slot };
    this.#repeat = { batch, after: this.#appended, done: Promise.withResolvers() };
    this.#wake();
    return this.#repeat.done.promise;
  }

  /**
   * Opens the first segment of this boot. `carried` are the recovered records of the last batch, whose sync may not
   * have completed; they are written again.
   */
  async begin(carried: readonly WalRecord[]): Promise<void> {
    const batch = encodeRecords(carried, new ByteWriter());
    await this.#openSegment(batch);
    this.#advance(batch);
    // Free the unused ends of older segments. Ignore a failure, which only wastes space.
    await this.#options.segments.trim().catch(() => {});
    this.#scheduleEndMarker(carried.length > 0);
  }

  /**
   * Queues records; see `Storage.append`. After a failed sync they are dropped, because nothing can become durable
   * anymore.
   */
  append(records: readonly WalRecord[], firstRecord: number): void {
    assert(!this.#closing, "no record is appended to a closed WAL");
    assert(
      firstRecord === this.#appended + 1,
      () => `records have consecutive numbers (${firstRecord} after ${this.#appended})`,
    );
    this.#appended += records.length;
    if (this.#failed) return;
    this.#queue.push(records);
    this.#wake();
  }

  /** Writes all queued records and closes the files. */
  async close(): Promise<void> {
    this.#closing = true;
    this.#cancelEndMarker?.();
    this.#endPause();
    if (this.#busy) await new Promise<void>((resolve) => (this.#onIdle = resolve));
    await this.#disk.close();
    await this.#allocator.close();
    await this.#current?.file.close();
    this.#current = null;
  }

  get hasFailed(): boolean {
    return this.#failed;
  }

  #wake(): void {
    if (this.#busy || this.#failed) return;
    this.#busy = true;
    // Wait one microtask, so that appends in the same event loop turn share a batch.
    void Promise.resolve().then(() => this.#commitNext());
  }

  #commitNext(): void {
    if (this.#repeat?.after === this.#durable) return this.#commitRepeat(this.#repeat);
    if (this.#failed || (this.#queue.length === 0 && !this.#endMarkerDue)) {
      this.#busy = false;
      return this.#onIdle();
    }
    this.#endMarkerDue = false;
    this.#cancelEndMarker?.();
    const { summary, timers, maxBatchBytes } = this.#options;
    const batch = this.#queue.take(maxBatchBytes, (this.#repeat?.after ?? Infinity) - this.#durable);
    for (const record of batch.records) summary.note(record);
    const started = timers.nowMs();
    this.#write(batch, (error) => {
      if (error === null) this.#committed(batch, (timers.nowMs() - started) / 1000);
      else this.#fail(error);
      this.#commitNext();
    });
  }

  #commitRepeat({ batch, done }: PendingRepeat): void {
    this.#write(batch, (error) => {
      if (error === null) {
        this.#repeat = null;
        this.#advance(batch);
        this.#endMarkerDue = true;
        done.resolve();
      } else this.#fail(error);
      this.#commitNext();
    });
  }

  #committed(batch: EncodedRecords, seconds: number): void {
    const { listener } = this.#options;
    const records = batch.records.length;
    this.#advance(batch);
    this.#durable += records;
    assert(this.#durable <= this.#appended, "only appended records become durable");
    assert(!this.#failed, "nothing becomes durable after a failed sync");
    listener.onSync?.({ seconds, records, bytes: batch.bytes.length });
    if (records > 0) listener.onDurable(this.#durable);
    // A batch of only disk probes needs no end marker after it, because losing it is harmless.
    this.#scheduleEndMarker(batch.records.some(({ type }) => type !== "probe"));
  }

  #fail(error: unknown): void {
    this.#failed = true;
    this.#repeat?.done.reject(error);
    this.#repeat = null;
    this.#options.listener.onSyncFailed(asError(error));
  }

  /** Writes a batch. On failure, retries in a new segment and reports only the result of the retry. */
  #write(records: BatchRecords, onDone: WriteDone): void {
    const retry = (error: unknown): Promise<void> => {
      if (!isNoSpace(error)) this.#options.listener.onSyncRetry?.(asError(error));
      return this.#rewrite(records).then(() => onDone(null), onDone);
    };
    const current = this.#current;
    if (
      current === null ||
      records.repeatsAbove !== undefined ||
      current.end + batchBytes(records.bytes.length) > current.sizeBytes
    ) {
      return void this.#openSegment(records).then(() => onDone(null), retry);
    }
    const offset = current.end;
    this.#put(current, this.#batch(records, records.bytes, false), (error) => {
      if (error !== null) return void retry(error);
      current.index.add({ records: records.records, offset, end: current.end });
      onDone(null);
    });
  }

  /**
   * Writes a batch again, to a new segment. After a failed fsync the kernel may mark the pages clean, so a second fsync
   * of the same file can succeed without writing anything (rule 5b, sync what was read). The header of the new segment
   * says that the old one ends before this batch.
   *
   * If there is no space for a new segment, nothing is lost: the batch waits until there is space (rule 15, full disk).
   */
  async #rewrite(batch: BatchRecords): Promise<void> {
    for (;;) {
      try {
        return await this.#openSegment(batch);
      } catch (error) {
        if (!isNoSpace(error) || this.#closing) throw error;
      }
      await this.#pause(SPACE_RETRY_MS);
    }
  }

  /** Resolves after `milliseconds`, or as soon as the WAL is closed. */
  #pause(milliseconds: number): Promise<void> {
    return new Promise((resolve) => {
      const cancel = this.#options.timers.schedule(milliseconds, resolve);
      this.#endPause = () => {
        cancel();
        resolve();
      };
    });
  }

  /** Moves on to a new segment, whose first batch holds the header and `records`. Resolves once that is durable. */
  async #openSegment(records: BatchRecords): Promise<void> {
    const { segments } = this.#options;
    const segment = this.#nextSegment;
    this.#nextSegment += 1;
    const blank = await this.#allocator.take(segment, batchBytes(SEGMENT_HEADER_BYTES + records.bytes.length));
    const index = new SegmentIndex(segment);
    const range = { name: segmentName(segment), from: 0, to: blank.sizeBytes };
    const next: CurrentSegment = { segment, file: blank.file, sizeBytes: blank.sizeBytes, index, end: 0, blank: range };
    const last = this.#synced.segment;
    try {
      const batch = this.#batch(records, this.#headerPayload(blank, records), true);
      await new Promise<void>((resolve, reject) =>
        this.#put(next, batch, (error) => (error === null ? resolve() : reject(error))),
      );
    } catch (error) {
      await blank.file.close();
      throw error;
    }
    const previous = this.#current;
    this.#current = next;
    index.add({ records: records.records, offset: 0, end: next.end });
    if (records.repeatsAbove !== undefined) segments.repeatedAbove(records.repeatsAbove);
    segments.add({ segment, sizeBytes: blank.sizeBytes, index });
    this.#allocator.prepare(segment + 1);
    await previous?.file.close().catch(() => {});
    if (previous !== null) await this.#removeUnsynced(last, segment);
    // Delete the segments that the newest snapshot covers. On a full disk, there may be no space to write the next
    // snapshot, which would otherwise delete them.
    const covered = this.#options.snapshotSlot();
    if (covered > 0) void segments.truncate(covered, segment).catch(() => {});
  }

  #headerPayload(blank: BlankSegment, { bytes, repeatsAbove }: BatchRecords): Uint8Array {
    const { summary, segments, snapshotSlot } = this.#options;
    const { promised, ownRound, chosenThrough } = summary;
    const writer = new ByteWriter(SEGMENT_HEADER_BYTES + bytes.length);
    const { segment, sizeBytes } = blank;
    const slots = {
      snapshotSlot: snapshotSlot(),
      earlierSlot: Math.min(segments.highestSlot, repeatsAbove ?? Infinity),
    };
    writeSegmentHeader(writer, { segment, sizeBytes, promised, ownRound, chosenThrough, ...slots });
    assert(writer.length === SEGMENT_HEADER_BYTES, "a segment header has a fixed size");
    return writer.raw(bytes).take();
  }

  #batch(records: EncodedRecords, payload: Uint8Array, opensSegment: boolean): Batch {
    const recordCount = records.records.length;
    return {
      sequence: this.#nextSequence,
      opensSegment,
      firstRecord: this.#nextRecord,
      recordCount,
      synced: this.#synced,
      payload,
    };
  }

  #put(segment: CurrentSegment, batch: Batch, onDone: WriteDone): void {
    const place = { memberId: this.#options.memberId, segment: segment.segment, offset: segment.end };
    const bytes = encodeBatch(batch, place, this.#sectors);
    assert(segment.end + bytes.length <= segment.sizeBytes, "a batch fits into its segment");
    segment.blank.from = segment.end + bytes.length;
    this.#disk.write(segment.file, bytes, segment.end, (error) => {
      if (error !== null) return onDone(error);
      segment.end += bytes.length;
      this.#syncs += 1;
      this.#synced = { segment: segment.segment, offset: segment.end };
      onDone(null);
    });
  }

  #advance(batch: EncodedRecords): void {
    this.#nextSequence += 1;
    this.#nextRecord += batch.records.length;
    this.#recordBytes += batch.bytes.length;
  }

  /** Deletes segments whose first write failed. Recovery ignores any that remain, and the next start deletes them. */
  async #removeUnsynced(after: number, before: number): Promise<void> {
    const { fileSystem, directory } = this.#options;
    for (let segment = after + 1; segment < before; segment++) {
      await fileSystem.remove(join(directory, segmentName(segment))).catch(() => {});
    }
  }

  /**
   * Schedules an end marker (an empty batch) to be written once the WAL is idle. Each batch proves that the one before
   * it was synced. Without the end marker, corruption of the last batch could look like a torn write (rule 14, corrupt
   * disk).
   */
  #scheduleEndMarker(needed: boolean): void {
    this.#cancelEndMarker?.();
    this.#cancelEndMarker = null;
    if (!needed || this.#closing) return;
    this.#cancelEndMarker = this.#options.timers.schedule(this.#options.endMarkerAfterMs, () => {
      this.#cancelEndMarker = null;
      this.#endMarkerDue = true;
      this.#wake();
    });
  }
}

function asError(error: unknown): Error {
  return error instanceof Error ? error : new Error(String(error));
}
