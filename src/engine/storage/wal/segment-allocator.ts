import type { Timers } from "../../../base/time/clock.ts";
import { join, RESERVE_FILE, segmentName } from "../directory/directory-layout.ts";
import type { FileHandle, FileSystem } from "../interface.ts";
import { isNoSpace } from "../errors.ts";
import { isZero, SECTOR_BYTES } from "./sector.ts";

const ZERO_STEP_BYTES = 1024 * 1024;
const ZEROS = new Uint8Array(ZERO_STEP_BYTES);
/**
 * If a sync takes this long, sync only every `SLOW_STEP_BYTES`. Otherwise preallocating a segment would take many
 * seconds.
 */
const SLOW_SYNC_MS = 100;
const SLOW_STEP_BYTES = 4 * ZERO_STEP_BYTES;
/** How often to retry an allocation while the disk is full. */
const RETRY_MS = 1_000;

/** A preallocated WAL file: filled with zeros, with its contents, size and name durable. */
export interface BlankSegment {
  readonly segment: number;
  readonly file: FileHandle;
  readonly sizeBytes: number;
}

/** A part of a file in the WAL directory that must hold only zeros. `from` grows as the WAL is written. */
export interface BlankRange {
  readonly name: string;
  from: number;
  readonly to: number;
}

export interface SegmentAllocatorOptions {
  readonly fileSystem: FileSystem;
  readonly directory: string;
  readonly segmentBytes: number;
  readonly timers: Timers;
  /** Called with true when the disk has no space for another segment, and with false when it has space again. */
  readonly onDiskFull: (full: boolean) => void;
}

/**
 * Preallocates WAL segments by writing zeros. A later batch then changes neither the size nor the extents of the file,
 * so its fdatasync has no metadata to write. The zeros also distinguish a sector that was never written from a corrupt
 * one (rule 14, corrupt disk).
 *
 * One more blank file is the reserve (rule 15, full disk): it becomes the next segment when the disk has no space for
 * one. The disk counts as full from the first failed allocation until both the next segment and the reserve exist
 * again.
 */
export class SegmentAllocator {
  readonly #options: SegmentAllocatorOptions;
  readonly #segmentBytes: number;
  readonly #reservePath: string;
  #next: { readonly segment: number; allocated: Promise<BlankSegment | null> } | null = null;
  #nextReady = false;
  #reserveReady = false;
  /** Settles when the last background task has ended. Tasks run one at a time. */
  #working: Promise<void> = Promise.resolve();
  #full = false;
  #closed = false;
  #cancelRetry: () => void = () => {};

  constructor(options: SegmentAllocatorOptions) {
    this.#options = options;
    this.#segmentBytes = Math.ceil(options.segmentBytes / SECTOR_BYTES) * SECTOR_BYTES;
    this.#reservePath = join(options.directory, RESERVE_FILE);
  }

  get full(): boolean {
    return this.#full;
  }

  /** Bytes of blank files that are ready for use. */
  get readyBytes(): number {
    return (this.#nextReady ? this.#segmentBytes : 0) + (this.#reserveReady ? this.#segmentBytes : 0);
  }

  get blanks(): BlankRange[] {
    const names = this.#reserveReady ? [RESERVE_FILE] : [];
    if (this.#next !== null && this.#nextReady) names.unshift(segmentName(this.#next.segment));
    return names.map((name) => ({ name, from: 0, to: this.#segmentBytes }));
  }

  /** Replaces the blank files with new ones, because they may be corrupt or deleted. */
  async renew(): Promise<void> {
    const { fileSystem } = this.#options;
    await this.#working;
    const next = this.#next;
    if (next !== null && this.#nextReady) {
      const old = next.allocated;
      next.allocated = this.#serially(async () => {
        this.#nextReady = false;
        await (await old)?.file.close().catch(() => {});
        await fileSystem.remove(join(this.#options.directory, segmentName(next.segment))).catch(() => {});
        return this.#allocateNext(next.segment);
      });
    }
    await this.#serially(async () => {
      this.#reserveReady = false;
      await fileSystem.remove(this.#reservePath);
      await this.#ensureReserve();
    });
  }

  /**
   * Starts to allocate segment `segment` in the background, in steps of 1 MiB, so that the WAL does not stall when it
   * moves on to that segment.
   */
  prepare(segment: number): void {
    this.#nextReady = false;
    this.#next = { segment, allocated: this.#serially(() => this.#allocateNext(segment)) };
    void this.#serially(() => this.#ensureReserve());
  }

  /**
   * Returns segment `segment` with at least `minimumBytes`: the prepared one, a new one, or the reserve. Disk errors
   * are rethrown. After a "no space" error the caller may try again later.
   */
  async take(segment: number, minimumBytes: number): Promise<BlankSegment> {
    const next = this.#next;
    this.#next = null;
    const prepared = next?.segment === segment ? await next.allocated : null;
    this.#nextReady = false;
    if (prepared !== null && prepared.sizeBytes >= minimumBytes) return prepared;
    await prepared?.file.close();
    return this.#serially(() => this.#allocateNow(segment, minimumBytes));
  }

  async #allocateNow(segment: number, minimumBytes: number): Promise<BlankSegment> {
    const path = join(this.#options.directory, segmentName(segment));
    await this.#options.fileSystem.remove(path);
    try {
      return { segment, ...(await this.#allocate(path, Math.max(this.#segmentBytes, minimumBytes))) };
    } catch (error) {
      if (!isNoSpace(error)) throw error;
      this.#setFull(true);
      const reserve = minimumBytes <= this.#segmentBytes ? await this.#useReserve(path) : null;
      if (reserve === null) throw error;
      return { segment, ...reserve };
    }
  }

  /** Waits for background tasks and closes the prepared segment. Its file stays until the next start deletes it. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#cancelRetry();
    await this.#working;
    const prepared = await this.#next?.allocated;
    this.#next = null;
    await prepared?.file.close();
  }

  #serially<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#working.then(work);
    this.#working = done.then(
      () => {},
      () => {},
    );
    return done;
  }

  /** Preallocates the next segment. Returns null on failure; `take` then tries again, and throws if that fails too. */
  async #allocateNext(segment: number): Promise<BlankSegment | null> {
    if (this.#closed) return null;
    try {
      const blank = await this.#allocate(join(this.#options.directory, segmentName(segment)), this.#segmentBytes);
      this.#nextReady = this.#next?.segment === segment;
      return { segment, ...blank };
    } catch (error) {
      if (isNoSpace(error)) this.#setFull(true);
      return null;
    }
  }

  async #ensureReserve(): Promise<void> {
    if (this.#reserveReady || this.#closed) return;
    try {
      const file = (await this.#openReserve()) ?? (await this.#allocate(this.#reservePath, this.#segmentBytes)).file;
      await file.close();
      this.#reserveReady = true;
    } catch (error) {
      if (isNoSpace(error)) this.#setFull(true);
    }
  }

  /** Opens the reserve left over from an earlier boot, and syncs it. Deletes it and returns null if it is not blank. */
  async #openReserve(): Promise<FileHandle | null> {
    const { fileSystem, directory } = this.#options;
    if (!(await fileSystem.list(directory)).includes(RESERVE_FILE)) return null;
    const file = await fileSystem.open(this.#reservePath, "write");
    const bytes =
      (await file.size()) === this.#segmentBytes ? await file.read(0, this.#segmentBytes).catch(() => null) : null;
    if (bytes !== null && isZero(bytes, 0, bytes.length)) {
      await file.datasync().catch((error: unknown) => file.close().then(() => Promise.reject(error)));
      return file;
    }
    await file.close();
    await fileSystem.remove(this.#reservePath);
    return null;
  }

  async #useReserve(path: string): Promise<{ readonly file: FileHandle; readonly sizeBytes: number } | null> {
    const { fileSystem, directory } = this.#options;
    const file = await this.#openReserve();
    if (file === null) return null;
    this.#reserveReady = false;
    await fileSystem.rename(this.#reservePath, path);
    await fileSystem.syncDirectory(directory);
    return { file, sizeBytes: this.#segmentBytes };
  }

  /** Deletes the file when the allocation fails, because a partial segment would only use up the remaining space. */
  async #allocate(path: string, sizeBytes: number): Promise<{ readonly file: FileHandle; readonly sizeBytes: number }> {
    const { fileSystem, directory } = this.#options;
    const file = await fileSystem.open(path, "create");
    try {
      await this.#fillWithZeros(file, sizeBytes);
      await fileSystem.syncDirectory(directory);
    } catch (error) {
      await file.close();
      await fileSystem.remove(path).catch(() => {});
      throw error;
    }
    return { file, sizeBytes };
  }

  /** Syncs in steps, so that no sync of the WAL waits behind a whole segment. */
  async #fillWithZeros(file: FileHandle, sizeBytes: number): Promise<void> {
    const { timers } = this.#options;
    let syncMs = 0;
    for (let at = 0; at < sizeBytes; at += ZERO_STEP_BYTES) {
      // Give up if the WAL was closed and the disk is slow, so that a shutdown does not wait. The next start allocates
      // the segment again.
      if (this.#closed && syncMs >= SLOW_SYNC_MS) throw new Error("The WAL is closed.");
      const end = Math.min(at + ZERO_STEP_BYTES, sizeBytes);
      await file.write(ZEROS.subarray(0, end - at), at);
      if (syncMs >= SLOW_SYNC_MS && end < sizeBytes && end % SLOW_STEP_BYTES !== 0) continue;
      const startedMs = timers.nowMs();
      await file.datasync();
      syncMs = timers.nowMs() - startedMs;
    }
  }

  #setFull(full: boolean): void {
    if (full && !this.#closed) {
      this.#cancelRetry();
      this.#cancelRetry = this.#options.timers.schedule(RETRY_MS, () => void this.#serially(() => this.#retry()));
    }
    if (this.#full === full) return;
    this.#full = full;
    this.#options.onDiskFull(full);
  }

  /** Tries to allocate the missing files. The disk is no longer full once the next segment and the reserve exist. */
  async #retry(): Promise<void> {
    const next = this.#next;
    if (next !== null && !this.#nextReady) {
      const blank = await this.#allocateNext(next.segment);
      if (blank === null) return this.#setFull(true);
      if (this.#next === next) next.allocated = Promise.resolve(blank);
      else await blank.file.close();
    }
    await this.#ensureReserve();
    if (!this.#closed) this.#setFull(!this.#reserveReady);
  }
}
