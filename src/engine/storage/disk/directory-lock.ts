import { randomBytes } from "node:crypto";
import {
  accessSync,
  closeSync,
  constants,
  existsSync,
  fstatSync,
  openSync,
  readdirSync,
  rmSync,
  statSync,
} from "node:fs";
import { dirname } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { SynodError } from "../../../base/errors/synod-error.ts";
import { withPath } from "../errors.ts";

const DESCRIPTORS = "/dev/fd";
const SQLITE_BUSY = 5;
/** SQLITE_IOERR_LOCK and SQLITE_IOERR_RDLOCK: the file system does not support locks at all. */
const LOCK_FAILURES: readonly unknown[] = [3850, 2314];

/** Locks a file. Returns the function that unlocks it, or null if the file system refuses the lock. */
export type TryLock = (path: string) => (() => void) | null;

/**
 * Locks a data directory and returns the function that unlocks it. Throws `SYNOD_ERR_DIRECTORY_LOCKED` at once when
 * somebody else holds the lock, and `SYNOD_ERR_DISK` when the file system has no locks.
 */
export function lockDirectory(path: string, tryLock: TryLock = lockFile): () => void {
  const unlock = tryLock(path);
  if (unlock !== null) return unlock;
  const directory = dirname(path);
  if (hasLocks(path, tryLock)) {
    const message = isOpenHere(path)
      ? `This process already uses the data directory ${directory}. Close its first member, or give each member its own directory.`
      : `another process is using the data directory ${directory}`;
    throw new SynodError("SYNOD_ERR_DIRECTORY_LOCKED", message, { path });
  }
  throw new SynodError(
    "SYNOD_ERR_DISK",
    `The file system of ${directory} has no file locks, so two processes could use the directory at the same time. ` +
      "Put the directory on a local disk or a block volume. Network shares (NFS, SMB) often have no locks.",
  );
}

/**
 * Whether this process holds the lock, which it does if it has the file open. Looks at file descriptors, because the
 * holder may be a worker thread, which shares those but no variables.
 */
function isOpenHere(path: string): boolean {
  const file = statSync(path, { bigint: true, throwIfNoEntry: false });
  if (file === undefined || !existsSync(DESCRIPTORS)) return false;
  return readdirSync(DESCRIPTORS).some((descriptor) => {
    try {
      const { dev, ino } = fstatSync(Number(descriptor), { bigint: true });
      return dev === file.dev && ino === file.ino;
    } catch {
      // The descriptor was closed after it was listed.
      return false;
    }
  });
}

/**
 * Whether the file system supports locks. Some report every lock as taken, so this locks a new file that nobody else
 * knows. If the disk is too full for that, it assumes that locks work: an earlier process could only be running if they
 * do.
 */
function hasLocks(path: string, tryLock: TryLock): boolean {
  const probe = `${path}-${randomBytes(8).toString("hex")}.tmp`;
  try {
    const unlock = tryLock(probe);
    unlock?.();
    return unlock !== null;
  } catch {
    return true;
  } finally {
    rmSync(probe, { force: true });
  }
}

/**
 * Node has no file locks, so the file is an SQLite database with an open exclusive transaction: SQLite takes an fcntl
 * lock, and the kernel releases the lock when the process ends. Nothing is ever written, so this works on a full disk.
 */
const lockFile: TryLock = (path) => {
  requireWritable(path);
  const database = new DatabaseSync(path, { timeout: 0 });
  try {
    // Keep the journal in memory. The transaction creates the database and would otherwise write a journal file first.
    database.exec("PRAGMA journal_mode = MEMORY; BEGIN EXCLUSIVE");
    return () => database.close();
  } catch (error) {
    database.close();
    const { errcode } = error as { readonly errcode?: number };
    if (errcode === SQLITE_BUSY || LOCK_FAILURES.includes(errcode)) return null;
    throw withPath(error, path);
  }
};

/**
 * Throws unless the lock file can be written or created, because SQLite does not report why it cannot open a file. An
 * existing file is not opened: another member in this process may hold its lock, and closing any descriptor of the file
 * would release that lock.
 */
function requireWritable(path: string): void {
  if (statSync(path, { throwIfNoEntry: false })?.isFile() === true) accessSync(path, constants.W_OK);
  else closeSync(openSync(path, "a", 0o600));
}
