import { SynodError } from "../../base/errors/synod-error.ts";

/** The sizes of files by their paths in the store. The path of a subdirectory ends with a slash. */
export type Listing = ReadonlyMap<string, number>;

/** Whether the store has answered that a file does not exist. */
export function isMissing(error: unknown): boolean {
  return error instanceof SynodError && error.details?.["missing"] === true;
}

/** Whether the store has failed to deliver a file that may well exist, for example one in cold storage. */
export function isUnreadable(error: unknown): boolean {
  return error instanceof SynodError && error.details?.["missing"] === false;
}

/** A directory with backups, on a disk or in a bucket. Every method throws `SynodError`. */
export interface BackupStore {
  /** The path or URL of a backup, for messages. */
  locate(name: string): string;
  /** Lists the top, or one subdirectory, without unfinished files. A subdirectory that is gone is empty. */
  list(directory?: string): Promise<Listing>;
  /** Passes the bytes of a backup to `consume`. A retry calls it again, from the first byte. */
  read<T>(name: string, consume: (parts: AsyncIterable<Uint8Array>) => Promise<T>): Promise<T>;
  /** Returns an unused local path, where the caller writes and checks a new backup. `scratch` is a private directory. */
  stage(scratch: string): Promise<string>;
  /**
   * Stores the staged file durably under `name`. Throws `SYNOD_ERR_BAD_REQUEST` if the name is taken, or is being
   * taken. A name that has the file's digest needs no such guard, because no other backup can have it.
   */
  add(name: string, staged: string, nameHasDigest?: boolean): Promise<void>;
  /** Stores a small file durably, or not at all. Its name must determine its bytes, so a repetition changes nothing. */
  put(name: string, bytes: Uint8Array): Promise<void>;
  /** Succeeds also if the file is gone. A subdirectory goes with its last file. */
  remove(name: string): Promise<void>;
}
