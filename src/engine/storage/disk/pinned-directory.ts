import type { BigIntStats } from "node:fs";
import { type FileHandle as Descriptor, open, stat } from "node:fs/promises";
import { join, relative, resolve } from "node:path";
import { SynodError } from "../../../base/errors/synod-error.ts";
import { LOCK_FILE } from "../directory/directory-layout.ts";
import type { DurableWriter, FileHandle, FileSystem, OpenMode } from "../interface.ts";

/**
 * The file system of one member. From its first lock on, it reaches only the directory that it locked. A mount or a
 * rename can put another directory at the same path, and that one may hold the only copy of some data.
 *
 * Each call first checks where the path leads. On Linux the call then goes through a descriptor of the directory, so a
 * swap right after the check cannot redirect it. Node.js has no such way on other systems.
 */
export class PinnedDirectory implements FileSystem {
  readonly #lost = Promise.withResolvers<SynodError>();
  /** Resolves once the path no longer leads to the locked directory, before any call fails for that reason. */
  readonly lost = this.#lost.promise;
  readonly #disk: FileSystem;
  readonly #given: string;
  /** The absolute path, resolved once because an application may change its working directory. */
  readonly #path: string;
  /**
   * The path through which file operations reach the directory: on Linux its descriptor's link in /proc, otherwise
   * `#path`.
   */
  #root: string;
  #descriptor: Descriptor | null = null;
  /** The inodes of the directory and its lock file. Both stay open, so the numbers cannot be reused. */
  readonly #inodes = new Map<string, string | null>();
  readonly #calls = new Set<Promise<unknown>>();
  #refusal: SynodError | null = null;

  constructor(disk: FileSystem, directory: string) {
    this.#disk = disk;
    this.#given = directory;
    this.#root = this.#path = resolve(directory);
  }

  /** Binds all later calls to the directory that is at the path now. Throws if there is none. */
  async pin(): Promise<void> {
    if (this.#descriptor !== null) return;
    this.#descriptor = await open(this.#path, "r");
    const inode = inodeOf(await this.#descriptor.stat({ bigint: true }));
    this.#inodes.set(this.#path, inode);
    const link = `/proc/self/fd/${this.#descriptor.fd}`;
    if ((await inodeAt(link).catch(() => null)) === inode) this.#root = link;
  }

  /**
   * Resolves with an error if the data directory or its lock file was ever found missing or replaced; otherwise with
   * null. Rejects if `stat` fails.
   */
  async check(): Promise<SynodError | null> {
    for (const [path, inode] of this.#inodes) {
      if ((await inodeAt(path)) === inode || this.#refusal !== null) continue;
      this.#refusal = lost(this.#path);
      this.#lost.resolve(this.#refusal);
    }
    return this.#refusal;
  }

  /**
   * Refuses further calls, and waits for the running ones before it closes the descriptor, whose number could be reused
   * for another directory.
   */
  async close(): Promise<void> {
    this.#refusal ??= new SynodError("SYNOD_ERR_STOPPING");
    await Promise.allSettled(this.#calls);
    await this.#descriptor?.close();
  }

  async lock(path: string): Promise<() => Promise<void>> {
    await this.pin();
    const name = relative(this.#given, path);
    // Lock through the directory's ordinary path and not its descriptor in /proc, because SQLite, which takes the lock,
    // would resolve that link anyway. If the directory is replaced meanwhile, the next file operation notices.
    const unlock = await this.#call(path, () => this.#disk.lock(join(this.#path, name)));
    if (name !== LOCK_FILE) return unlock;
    try {
      this.#inodes.set(join(this.#path, LOCK_FILE), await inodeAt(this.#locate(path)));
      return unlock;
    } catch (error) {
      await unlock();
      throw error;
    }
  }

  makeDirectory(path: string): Promise<void> {
    return this.#call(path, (own) => this.#disk.makeDirectory(own));
  }

  list(path: string): Promise<string[]> {
    return this.#call(path, (own) => this.#disk.list(own));
  }

  readFile(path: string): Promise<Uint8Array | null> {
    return this.#call(path, (own) => this.#disk.readFile(own));
  }

  open(path: string, mode: OpenMode): Promise<FileHandle> {
    return this.#call(path, (own) => this.#disk.open(own, mode));
  }

  rename(from: string, to: string): Promise<void> {
    return this.#call(from, (own) => this.#disk.rename(own, this.#locate(to)));
  }

  remove(path: string): Promise<void> {
    return this.#call(path, (own) => this.#disk.remove(own));
  }

  syncDirectory(path: string): Promise<void> {
    return this.#call(path, (own) => this.#disk.syncDirectory(own));
  }

  durableWriter(): DurableWriter {
    return this.#disk.durableWriter();
  }

  #locate(path: string): string {
    return join(this.#root, relative(this.#given, path));
  }

  async #call<T>(path: string, work: (own: string) => Promise<T>): Promise<T> {
    const call = this.check().then((refusal) =>
      refusal === null ? work(this.#locate(path)) : Promise.reject(refusal),
    );
    this.#calls.add(call);
    try {
      return await call;
    } catch (error) {
      if (error instanceof Error) error.message = error.message.replaceAll(this.#root, () => this.#path);
      throw error;
    } finally {
      this.#calls.delete(call);
    }
  }
}

function inodeOf({ dev, ino }: BigIntStats): string {
  return `${dev}:${ino}`;
}

/**
 * The inode at `path`, or null. Uses `stat` and never opens the file, because closing the lock file would release the
 * lock.
 */
function inodeAt(path: string): Promise<string | null> {
  return stat(path, { bigint: true }).then(inodeOf, (error: NodeJS.ErrnoException) => {
    if (error.code === "ENOENT" || error.code === "ENOTDIR") return null;
    throw error;
  });
}

function lost(path: string): SynodError {
  return new SynodError(
    "SYNOD_ERR_DISK",
    `${path} no longer leads to the files that this member locked: the data directory was deleted, moved or unmounted, or a mount hides it. ` +
      "The member changes nothing there. Put the right directory at that path and restart the member, or replace it.",
  );
}
