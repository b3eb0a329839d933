import type { Configuration } from "../../paxos/configuration.ts";
import type { MemberId, Slot } from "../../paxos/ids.ts";
import type { WalRecord, RecoveredState, SnapshotHandle } from "../../paxos/records.ts";
import type { Origin } from "./directory/origin.ts";

/**
 * The member that owns a data directory. Written once, when the directory is created (rule 13, lost disk, new member).
 */
export interface Identity {
  readonly name: string;
  readonly id: MemberId;
}

/**
 * The document that makes a member part of a cluster (rule 13, lost disk, new member). `newBootstrapRecord` creates it
 * once, for all initial members. A member that joins later gets the configuration that added it.
 */
export interface BootstrapRecord {
  /** The cluster id, generated at bootstrap. See `isClusterId`. */
  readonly cluster: string;
  readonly origin: Origin;
  readonly configuration: Configuration;
  /** The slot of the log entry that set `configuration`; 0 for the bootstrap configuration. */
  readonly configurationSlot: Slot;
}

/** A data directory that this process has locked. If its member is fenced, the WAL and the state are not used. */
export interface MemberDirectory {
  readonly identity: Identity;
  /** Null until the member belongs to a cluster. */
  readonly bootstrap: BootstrapRecord | null;

  /**
   * Stores the bootstrap record; resolves when it is durable. The same record can be saved again. A different one is
   * refused with `SYNOD_ERR_ALREADY_BOOTSTRAPPED`.
   */
  saveBootstrap(bootstrap: BootstrapRecord): Promise<void>;

  /**
   * The directory may hold a state of this version or an older one. Releases that do not know the version refuse the
   * directory with `SYNOD_ERR_VERSION`.
   */
  readonly stateVersion: number;

  /**
   * Raises `stateVersion`; resolves when that is durable. Must be called before the directory holds any data in that
   * version: an older release would misread it, and lose acknowledged writes (rule 25a, rolling updates). Does nothing
   * if the directory has this version or a later one.
   */
  allowVersion(version: number): Promise<void>;

  stats(): StorageStats;

  /** Writes all queued records, closes every file and unlocks the directory. */
  close(): Promise<void>;
}

/** The durable state of one member: its WAL and its newest snapshot. */
export interface Storage extends MemberDirectory {
  /** The state that the directory had when it was opened. Its chosen entries stay on disk, for `readValues`. */
  readonly recovered: RecoveredState;

  /** Removes the entries from `recovered`. They would otherwise stay in memory. */
  forgetEntries(): void;

  /**
   * Queues records for the WAL and returns at once. `records[0]` has the number `firstRecord`. Records that arrive
   * during a sync form the next batch, and one write and one fdatasync make the whole batch durable (group commit).
   */
  append(records: readonly WalRecord[], firstRecord: number): void;

  /**
   * Reads durable values from the WAL, for consecutive slots from `fromSlot` on. For each slot it returns the value
   * that was written last. It may stop before `throughSlot`, and stops before `maxBytes` is exceeded, but returns at
   * least one value. Returns none if the WAL was truncated at `fromSlot` or above. Throws `SYNOD_ERR_CORRUPT`.
   */
  readValues(fromSlot: Slot, throughSlot: Slot, maxBytes: number): Promise<Uint8Array[]>;

  /**
   * Keeps the entries above this slot readable until the next call, even if a later snapshot covers them. Null: keep
   * none. Starts to delete the segments that were kept only for an earlier call.
   */
  keepLog(above: Slot | null): void;

  /**
   * Writes a snapshot, syncs it and reads it back. Only then does it delete older snapshots and the WAL segments that
   * the new one covers (rule 20, verified snapshot). Each chunk is copied before the next one is requested.
   */
  writeSnapshot(handle: SnapshotHandle, chunks: AsyncIterable<Uint8Array>): Promise<void>;

  /** The newest snapshot, or null. It stays readable until the reader is closed. */
  openSnapshot(): Promise<SnapshotReader | null>;

  readonly progress: Progress;

  /** Rereads every file once, in small steps. Each step yields the bytes that it read, or throws what it found. */
  scrub(): AsyncIterator<number>;

  /**
   * Starts to repair a corrupt directory: rewrites the JSON files and the preallocated WAL segments, and lets the next
   * snapshot replace one of the same slot. `rewriteWal` and `writeSnapshot` complete the repair, in any order.
   */
  beginRepair(): Promise<void>;

  /**
   * Begins a new segment with `records`, which must repeat every entry above `slot` that was appended so far. Once a
   * snapshot covers `slot`, nothing needs the older segments, and they are deleted.
   */
  rewriteWal(slot: Slot, records: readonly WalRecord[]): Promise<void>;
}

/**
 * The progress file. It holds lower bounds of how far this member's WAL and those of its peers were synced, so that a
 * lost WAL tail or a rolled-back disk can be detected.
 */
export interface Progress {
  /**
   * The WAL record numbers that this member and each peer are known to have reached (see `Boot`), as opaque JSON.
   * Starts as the last saved value, or null if that is lost.
   */
  peers: unknown;
  /** The newest state hash that a majority has confirmed, as opaque JSON. */
  confirmed?: unknown;
  /** This member's own newest state hashes. See `ReplayCheck`. */
  applied?: { readonly slot: number; readonly checksum: number; readonly dataHash?: number } | undefined;
  /** The slot of a peer's snapshot that this member's state comes from, until that state is confirmed. */
  copiedSlot?: number | undefined;
  /** Asks the next start to keep this part of the WAL. Only closing saves it, because the WAL is durable by then. */
  keptLog?: KeptLog | undefined;
  /**
   * Writes the progress file if its contents have changed. Never rejects: after an error, the previous file stays, and
   * the result is false. Closing the storage saves it too.
   */
  save(): Promise<boolean>;
}

/** The WAL has the chosen values of the slots above `above`, although the snapshot of slot `through` covers them. */
export interface KeptLog {
  readonly above: Slot;
  readonly through: Slot;
}

export interface SnapshotReader {
  readonly handle: SnapshotHandle;
  /** Bytes of state in the snapshot. */
  readonly size: number;
  /**
   * Up to `length` bytes of state from `offset` on. May read them into `into`, which must have room for `length` bytes.
   * Throws `SYNOD_ERR_CORRUPT` when a checksum does not match.
   */
  read(offset: number, length: number, into?: Uint8Array): Promise<Uint8Array>;
  close(): Promise<void>;
}

/** A part of the WAL: the number of its records, and their size. */
export interface WalSize {
  readonly records: number;
  readonly bytes: number;
}

export interface StorageStats {
  readonly walBytes: number;
  readonly segments: number;
  /**
   * Number of records made durable since the directory was created. It never decreases. Peers compare it with the last
   * value they saw, to detect a copied or restored volume (rule 13, lost disk, new member).
   */
  readonly records: number;
  /** Bytes of records written since the last snapshot. */
  readonly bytesSinceSnapshot: number;
  readonly recordsSinceSnapshot: number;
  /** Bytes of state in the newest snapshot; 0 if there is none. */
  readonly snapshotBytes: number;
  readonly syncs: number;
  /** Bytes queued behind the running sync. The caller of `append` must keep this bounded. */
  readonly waitingBytes: number;
  /**
   * No new segment can be allocated. The only space left is the rest of the current segment and any preallocated
   * segments (rule 15, full disk).
   */
  readonly full: boolean;
  /** The disk is full, and so little WAL space is left that it is reserved for promises, barriers and deletes. */
  readonly scarce: boolean;
}

export interface StorageListener {
  /** All records up to number `record` are durable. */
  onDurable(record: number): void;
  /**
   * A sync failed, and so did writing the batch to a new segment (rule 5b, sync what was read; rule 15, full disk).
   * `onDurable` is not called again.
   */
  onSyncFailed(error: Error): void;
  /** A sync failed, and the storage writes the batch again, to a new segment (rule 5b, sync what was read). */
  onSyncRetry?(error: Error): void;
  /** The disk became full in the sense of `StorageStats.full`, or has space again. */
  onDiskFull?(full: boolean): void;
  /** A write and its fdatasync completed: how long both took together, and how much they made durable. */
  onSync?(sample: { readonly seconds: number; readonly records: number; readonly bytes: number }): void;
}

/** The disk as the storage sees it. `disk/file-system.ts` is the real one; tests and the simulator use their own. */
export interface FileSystem {
  /** Creates a directory and its missing parents, durably. */
  makeDirectory(path: string): Promise<void>;
  /** The names in a directory, in any order. */
  list(path: string): Promise<string[]>;
  /** Null when the file does not exist. */
  readFile(path: string): Promise<Uint8Array | null>;
  /** `create` fails when the file exists; the others fail when it does not. */
  open(path: string, mode: OpenMode): Promise<FileHandle>;
  /**
   * Renames a file or a directory. A file replaces one that exists at `to`. The rename is durable once both parent
   * directories are synced.
   */
  rename(from: string, to: string): Promise<void>;
  /** Does nothing when the file does not exist. A file that is open stays readable. */
  remove(path: string): Promise<void>;
  /** Runs fsync on a directory, which makes the creation, renaming and removal of files in it durable. */
  syncDirectory(path: string): Promise<void>;
  /** A writer for one WAL. The WAL closes it. */
  durableWriter(): DurableWriter;
  /**
   * Takes a lock that is released when the process exits. Throws `SYNOD_ERR_DIRECTORY_LOCKED` when another process
   * holds it.
   */
  lock(path: string): Promise<() => Promise<void>>;
}

/** `reread` reads from the disk itself instead of the page cache, where the system allows that. */
export type OpenMode = "create" | "read" | "reread" | "write";

export interface FileHandle {
  /** Writes all of `bytes`, which must not change until this resolves. */
  write(bytes: Uint8Array, position: number): Promise<void>;
  /**
   * Returns fewer than `length` bytes only at the end of the file. May read them into `into`, which must have room for
   * `length` bytes.
   */
  read(position: number, length: number, into?: Uint8Array): Promise<Uint8Array>;
  size(): Promise<number>;
  /** Shortens the file to `size` bytes. */
  truncate(size: number): Promise<void>;
  /** fdatasync: makes the contents durable, and the size if it changed. */
  datasync(): Promise<void>;
  close(): Promise<void>;
}

/** Called once per write: with null when the bytes are durable, otherwise with the write or sync error. */
export type WriteDone = (error: unknown) => void;

/** Writes and syncs in one step. Used by the WAL, where per-call overhead matters. One write at a time. */
export interface DurableWriter {
  /** Always calls `onDone` asynchronously. `bytes` must not change until then. */
  write(file: FileHandle, bytes: Uint8Array, position: number, onDone: WriteDone): void;
  /** Waits for the running write. No write may follow. */
  close(): Promise<void>;
}
