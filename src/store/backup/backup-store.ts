import { isScheduled } from "./backup-name.ts";

export interface StoredFile {
  readonly name: string;
  readonly bytes: number;
}

/** A folder with backups, on a disk or in a bucket. Every method throws `SynodError`. */
export interface BackupStore {
  /** The path or URL of a backup, for messages. */
  locate(name: string): string;
  /** The files whose names end with `.backup`, sorted by name. */
  list(): Promise<StoredFile[]>;
  /** Passes the bytes of a backup to `consume`. A retry calls it again, from the first byte. */
  read<T>(name: string, consume: (parts: AsyncIterable<Uint8Array>) => Promise<T>): Promise<T>;
  /** Returns an unused local path, where the caller writes and checks a new backup. `scratch` is a private folder. */
  stage(scratch: string): Promise<string>;
  /** Stores the staged file durably under `name`. Throws `SYNOD_ERR_BAD_REQUEST` if the name is taken. */
  add(name: string, staged: string): Promise<void>;
  remove(name: string): Promise<void>;
}

/** The names of the scheduled backups, oldest first. */
export async function scheduledIn(store: BackupStore): Promise<string[]> {
  return (await store.list()).map(({ name }) => name).filter(isScheduled);
}
