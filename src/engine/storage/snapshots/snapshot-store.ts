import type { SnapshotHandle } from "../../../paxos/records.ts";
import { reread } from "../errors.ts";
import { join, SNAPSHOT_DIRECTORY, snapshotName, snapshotSlots } from "../directory/directory-layout.ts";
import type { FileSystem, SnapshotReader } from "../interface.ts";
import { replaceFile } from "../disk/replace-file.ts";
import { SnapshotFile, writeSnapshotFile } from "./snapshot-file.ts";

/** The snapshots of a data directory: the newest one, and older ones until `removeOlder` deletes them. */
export class SnapshotStore {
  readonly #fileSystem: FileSystem;
  readonly #directory: string;
  #newest: SnapshotFile | null;

  private constructor(fileSystem: FileSystem, directory: string, newest: SnapshotFile | null) {
    this.#fileSystem = fileSystem;
    this.#directory = directory;
    this.#newest = newest;
  }

  /**
   * Opens the newest snapshot and verifies it. Throws `SYNOD_ERR_CORRUPT` when it is corrupt. An older snapshot cannot
   * replace it, because the WAL may have been truncated up to the newest one.
   */
  static async open(fileSystem: FileSystem, dataDir: string): Promise<SnapshotStore> {
    const directory = join(dataDir, SNAPSHOT_DIRECTORY);
    const slot = snapshotSlots(await fileSystem.list(directory)).at(-1);
    if (slot === undefined) return new SnapshotStore(fileSystem, directory, null);
    const newest = await reread(() => SnapshotFile.open(fileSystem, join(directory, snapshotName(slot)), slot));
    return new SnapshotStore(fileSystem, directory, newest);
  }

  get newest(): SnapshotHandle | null {
    return this.#newest?.handle ?? null;
  }

  /** Bytes of state in the newest snapshot; 0 if there is none. */
  get newestBytes(): number {
    return this.#newest?.size ?? 0;
  }

  /** Writes a snapshot, syncs it and reads it back before it becomes the newest. Does not delete older ones. */
  async write(handle: SnapshotHandle, state: AsyncIterable<Uint8Array>): Promise<void> {
    const path = join(this.#directory, snapshotName(handle.slot));
    let verified: SnapshotFile | null = null;
    try {
      await replaceFile(
        this.#fileSystem,
        path,
        (file) => writeSnapshotFile(file, handle, state),
        async (temporary) => {
          verified = await SnapshotFile.open(this.#fileSystem, temporary, handle.slot);
        },
      );
    } catch (error) {
      await (verified as SnapshotFile | null)?.release();
      throw error;
    }
    // Switch to the new snapshot first, because a peer may ask for a snapshot while the old file is closing.
    const replaced = this.#newest;
    this.#newest = verified;
    await replaced?.release();
  }

  /** Deletes all snapshots except the newest, which must be durable. */
  async removeOlder(): Promise<void> {
    const older = snapshotSlots(await this.#fileSystem.list(this.#directory)).filter(
      (slot) => slot < (this.#newest?.handle.slot ?? 0),
    );
    for (const slot of older) await this.#fileSystem.remove(join(this.#directory, snapshotName(slot)));
    if (older.length > 0) await this.#fileSystem.syncDirectory(this.#directory);
  }

  /** A reader of the newest snapshot. It keeps working after a newer snapshot has replaced this one. */
  reader(): SnapshotReader | null {
    return this.#newest?.reader() ?? null;
  }

  async close(): Promise<void> {
    const newest = this.#newest;
    this.#newest = null;
    await newest?.release();
  }
}
