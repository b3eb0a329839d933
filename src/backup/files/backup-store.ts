/** A folder with backups, on a disk or in a bucket. Every method throws `SynodError`. */
export interface BackupStore {
  /** The path or URL of a backup, for messages. */
  locate(name: string): string;
  /** The names of its files and subfolders, in no order, and without unfinished files. */
  list(): AsyncIterable<string>;
  /** False also if the store fails. */
  has(name: string): Promise<boolean>;
  /** Passes the bytes of a backup to `consume`. A retry calls it again, from the first byte. */
  read<T>(name: string, consume: (parts: AsyncIterable<Uint8Array>) => Promise<T>): Promise<T>;
  /** Returns an unused local path, where the caller writes and checks a new backup. `scratch` is a private folder. */
  stage(scratch: string): Promise<string>;
  /** Stores the staged file durably under `name`. Throws `SYNOD_ERR_BAD_REQUEST` if the name is taken. */
  add(name: string, staged: string): Promise<void>;
  /** Stores a small file durably, or not at all. Its name must hold its digest, so a repetition changes nothing. */
  put(name: string, bytes: Uint8Array): Promise<void>;
  /** Succeeds also if the file is gone. */
  remove(name: string): Promise<void>;
}
