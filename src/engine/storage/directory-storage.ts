import { assert } from "../../base/codec/assert.ts";
import type { WalRecord, RecoveredState, SnapshotHandle } from "../../paxos/records.ts";
import type { Slot } from "../../paxos/ids.ts";
import { saveBootstrap } from "./directory/bootstrap-file.ts";
import {
  BOOTSTRAP_FILE,
  IDENTITY_FILE,
  join,
  WAL_DIRECTORY,
  PROGRESS_FILE,
  SNAPSHOT_DIRECTORY,
} from "./directory/directory-layout.ts";
import { type DirectoryOwner, writeIdentity } from "./directory/identity-file.ts";
import { ProgressFile, type SavedProgress } from "./directory/progress-file.ts";
import {
  type BootstrapRecord,
  type FileSystem,
  type Identity,
  type WalSize,
  type SnapshotReader,
  type Storage,
  type StorageStats,
} from "./interface.ts";
import type { WalWriter } from "./wal/wal-writer.ts";
import { readRun } from "./wal/read-entries.ts";
import type { SegmentList } from "./wal/segment-list.ts";
import { scrubDirectory } from "./scrub.ts";
import type { SnapshotStore } from "./snapshots/snapshot-store.ts";

export interface DirectoryStorageParts {
  readonly fileSystem: FileSystem;
  readonly directory: string;
  readonly owner: DirectoryOwner;
  readonly bootstrap: BootstrapRecord | null;
  readonly state: RecoveredState;
  readonly wal: WalWriter;
  readonly segments: SegmentList;
  readonly snapshots: SnapshotStore;
  readonly aboveSnapshot: WalSize;
  readonly progress: SavedProgress | null;
  readonly unlock: () => Promise<void>;
}

/** An open data directory; see `openStorage`. */
export class DirectoryStorage implements Storage {
  readonly identity: Identity;
  readonly progress: ProgressFile;
  recovered: RecoveredState;
  bootstrap: BootstrapRecord | null;
  stateVersion: number;
  readonly #parts: Omit<DirectoryStorageParts, "state">;
  /** Settles when the last write of a small file or a snapshot has ended. These writes run one at a time. */
  #writing: Promise<void> = Promise.resolve();
  /** The counters of the WAL when the last snapshot was started. */
  #atSnapshot: WalSize;
  /** Whether the newest snapshot may be corrupt, so that one of the same slot may replace it. */
  #snapshotSuspect = false;
  #closed: Promise<void> | null = null;

  constructor({ state, ...parts }: DirectoryStorageParts) {
    this.#parts = parts;
    this.identity = parts.owner.identity;
    this.stateVersion = parts.owner.stateVersion;
    this.recovered = state;
    this.bootstrap = parts.bootstrap;
    const { records, recordBytes } = parts.wal.stats;
    this.#atSnapshot = {
      records: records - parts.aboveSnapshot.records,
      bytes: recordBytes - parts.aboveSnapshot.bytes,
    };
    this.progress = new ProgressFile(parts.fileSystem, parts.directory, parts.progress, () => ({
      ...this.identity,
      cluster: this.bootstrap?.cluster ?? null,
      batch: this.#parts.wal.syncedBatch,
    }));
  }

  forgetEntries(): void {
    this.recovered = { ...this.recovered, entries: [] };
  }

  saveBootstrap(bootstrap: BootstrapRecord): Promise<void> {
    return this.#serially(async () => {
      await saveBootstrap(this.#parts.fileSystem, this.#parts.directory, this.bootstrap, bootstrap);
      this.bootstrap ??= bootstrap;
    });
  }

  allowVersion(version: number): Promise<void> {
    return this.#serially(async () => {
      if (version <= this.stateVersion) return;
      await writeIdentity(this.#parts.fileSystem, this.#parts.directory, {
        ...this.#parts.owner,
        stateVersion: version,
      });
      this.stateVersion = version;
    });
  }

  append(records: readonly WalRecord[], firstRecord: number): void {
    this.#parts.wal.append(records, firstRecord);
  }

  async readValues(fromSlot: Slot, throughSlot: Slot, maxBytes: number): Promise<Uint8Array[]> {
    const { fileSystem, directory, segments } = this.#parts;
    const isCovered = (): boolean => fromSlot <= segments.truncatedThrough;
    if (isCovered()) return [];
    const run = segments.findMany(fromSlot, throughSlot, maxBytes);
    assert(run !== null, () => `slot ${fromSlot} is in the WAL when it is read`);
    try {
      return await readRun(
        { fileSystem, directory: join(directory, WAL_DIRECTORY), memberId: this.identity.id },
        run,
        maxBytes,
      );
    } catch (error) {
      // Ignore the error if a new snapshot covers the slot, because the segment may have been deleted during the read.
      if (isCovered()) return [];
      throw error;
    }
  }

  keepLog(above: Slot | null): void {
    const { wal, segments, snapshots } = this.#parts;
    segments.keptAbove = above ?? Infinity;
    if (this.#closed !== null || snapshots.newest === null) return;
    // Delete the WAL segments that are no longer needed. Ignore a failure: the next snapshot tries again, and reports
    // it.
    void segments.truncate(snapshots.newest.slot, wal.syncedSegment).catch(() => {});
  }

  writeSnapshot(handle: SnapshotHandle, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    return this.#serially(async () => {
      const { wal, segments, snapshots } = this.#parts;
      const newest = snapshots.newest?.slot ?? 0;
      if (handle.slot < newest || (handle.slot === newest && !this.#snapshotSuspect)) return;
      const { records, recordBytes } = wal.stats;
      await snapshots.write(handle, chunks);
      this.#snapshotSuspect = false;
      this.#atSnapshot = { records, bytes: recordBytes };
      await snapshots.removeOlder();
      await segments.truncate(handle.slot, wal.syncedSegment);
    });
  }

  async openSnapshot(): Promise<SnapshotReader | null> {
    return this.#parts.snapshots.reader();
  }

  scrub(): AsyncIterator<number> {
    const documents = [IDENTITY_FILE];
    if (this.bootstrap !== null) documents.push(BOOTSTRAP_FILE);
    if (this.progress.isSaved) documents.push(PROGRESS_FILE);
    return scrubDirectory({ ...this.#parts, memberId: this.identity.id, documents });
  }

  beginRepair(): Promise<void> {
    return this.#serially(async () => {
      const { fileSystem, directory, wal, snapshots } = this.#parts;
      await this.progress.rewrite();
      // Write the bootstrap record before the identity file. If the directory was emptied and a crash left only the
      // identity, the member would restart under its old id as if it had never voted.
      if (this.bootstrap !== null) await saveBootstrap(fileSystem, directory, null, this.bootstrap);
      await writeIdentity(fileSystem, directory, { ...this.#parts.owner, stateVersion: this.stateVersion });
      for (const name of [WAL_DIRECTORY, SNAPSHOT_DIRECTORY]) await fileSystem.makeDirectory(join(directory, name));
      await wal.renewBlanks();
      this.#snapshotSuspect = snapshots.newest !== null;
    });
  }

  async rewriteWal(slot: Slot, records: readonly WalRecord[]): Promise<void> {
    const { wal, segments, snapshots } = this.#parts;
    await wal.repeatAbove(slot, records);
    await segments.truncate(snapshots.newest?.slot ?? 0, wal.syncedSegment);
    await this.progress.save();
  }

  stats(): StorageStats {
    const { wal, segments, snapshots } = this.#parts;
    const { records, syncs, waitingBytes, recordBytes, full, scarce } = wal.stats;
    return {
      walBytes: segments.bytes,
      segments: segments.count,
      records,
      bytesSinceSnapshot: recordBytes - this.#atSnapshot.bytes,
      recordsSinceSnapshot: records - this.#atSnapshot.records,
      snapshotBytes: snapshots.newestBytes,
      syncs,
      waitingBytes,
      full,
      scarce,
    };
  }

  close(): Promise<void> {
    this.#closed ??= this.#close();
    return this.#closed;
  }

  #serially(work: () => Promise<void>): Promise<void> {
    assert(this.#closed === null, "nothing is written to a closed storage");
    const done = this.#writing.then(work);
    this.#writing = done.catch(() => {});
    return done;
  }

  async #close(): Promise<void> {
    const { wal, segments, snapshots, unlock } = this.#parts;
    try {
      await this.#writing;
      await wal.close();
      await this.progress.close(!wal.hasFailed);
      await segments.truncate(0, 0);
      await snapshots.close();
    } finally {
      // Unlock even after an error, because the same process may open the directory again.
      await unlock();
    }
  }
}
