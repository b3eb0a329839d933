import { createHash, randomUUID } from "node:crypto";
import { createReadStream, existsSync } from "node:fs";
import { readdir, rename, rm, rmdir, stat, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { BackupStore, Listing } from "./backup-store.ts";
import { reading, writeParts, writing, clientFiles } from "./local-files.ts";

/** Matches a backup that is not complete or not checked yet, and the claim to a name. */
const STAGED = /^synod-[0-9a-f-]{36}\.backup\.tmp$/;
/**
 * A temporary backup file is deleted once it has been unchanged for this long. It must be abandoned by then, because a
 * member aborts a backup after ten minutes.
 */
const LEFTOVER_AFTER_MS = 60 * 60_000;
const MAX_LOOKS = 10;
const READ_BYTES = 1024 * 1024;

/** Backups in a directory on a disk. */
export class BackupDirectory implements BackupStore {
  readonly #directory: string;

  constructor(directory: string) {
    this.#directory = directory;
  }

  locate(name: string): string {
    return join(this.#directory, name);
  }

  /**
   * Lists again if a file vanishes between `readdir` and `stat`, because a merge has then added a file in its place.
   */
  list(directory = ""): Promise<Listing> {
    return reading(this.locate(directory), async () => {
      if ((await orGone(stat(this.#directory)))?.isFile() === true) {
        throw new SynodError(
          "SYNOD_ERR_BAD_REQUEST",
          `${this.#directory} is a file, but an archive is a directory. To inspect a single backup, use \`synod backup check\`.`,
        );
      }
      const listing = new Map<string, number>();
      for (let looks = 0, again = true; again && looks < MAX_LOOKS; looks++) {
        again = false;
        const names = readdir(this.locate(directory));
        for (const name of (await (directory === "" ? names : orGone(names))) ?? []) {
          if (STAGED.test(name) || name === "lost+found" || listing.has(directory + name)) continue;
          const file = await orGone(stat(this.locate(directory + name)));
          if (file === null) again = true;
          else listing.set(directory + name + (file.isDirectory() ? "/" : ""), file.size);
        }
      }
      return listing;
    });
  }

  read<T>(name: string, consume: (parts: AsyncIterable<Uint8Array>) => Promise<T>): Promise<T> {
    const path = this.locate(name);
    return reading(path, async () => {
      // Keep the read buffer no larger than the file, because most log segments are tiny, and each read allocates a
      // whole buffer.
      const highWaterMark = Math.min((await stat(path)).size || READ_BYTES, READ_BYTES);
      // The empty listener prevents a crash if opening fails before `consume` reads. Its first read then throws the
      // error.
      return consume(createReadStream(path, { highWaterMark }).on("error", () => {}));
    });
  }

  /**
   * Creates the directory and deletes leftovers from interrupted backups. The staged file is in the same directory, so
   * `add` only has to rename it.
   */
  stage(): Promise<string> {
    return writing(this.#directory, async () => {
      await clientFiles.makeDirectory(this.#directory);
      for (const name of await readdir(this.#directory)) {
        if (!STAGED.test(name)) continue;
        // Skip a file that has vanished, because a concurrent backup may have finished and renamed it.
        const file = await stat(this.locate(name)).catch(() => null);
        if (file !== null && Date.now() - file.mtimeMs > LEFTOVER_AFTER_MS) await this.remove(name);
      }
      return this.#temporaryPath();
    });
  }

  /**
   * A rename replaces its target, and some file systems lack hard links, which would not. So a save first claims the
   * name with an empty file that only one process can create. Names that differ only in case share that file.
   */
  async add(name: string, staged: string): Promise<void> {
    const path = this.locate(name);
    const claim = this.#temporaryPath(createHash("sha256").update(name.toLowerCase()).digest("hex").slice(0, 36));
    await writing(path, () =>
      writeFile(claim, "", { flag: "wx" }).catch((error: NodeJS.ErrnoException) => {
        throw error.code === "EEXIST" ? nameClaimed(path, claim) : error;
      }),
    );
    await using cleanUp = new AsyncDisposableStack();
    cleanUp.defer(() => rm(claim).catch(() => {}));
    if (existsSync(path)) throw nameTaken(path);
    await this.#publish(staged, path);
  }

  async put(name: string, bytes: Uint8Array): Promise<void> {
    const staged = this.#temporaryPath();
    try {
      await writeParts(staged, [bytes]);
      await this.#publish(staged, this.locate(name));
    } catch (error) {
      await rm(staged, { force: true }).catch(() => {});
      throw error;
    }
  }

  #temporaryPath(id: string = randomUUID()): string {
    return this.locate(`synod-${id}.backup.tmp`);
  }

  #publish(staged: string, path: string): Promise<void> {
    return writing(path, async () => {
      if (!existsSync(dirname(path))) await clientFiles.makeDirectory(dirname(path));
      await rename(staged, path);
      await clientFiles.syncDirectory(dirname(path));
    });
  }

  async remove(name: string): Promise<void> {
    await writing(this.#directory, () => rm(this.locate(name), { force: true }));
    if (name.includes("/")) await rmdir(dirname(this.locate(name))).catch(() => {});
  }
}

function orGone<T>(call: Promise<T>): Promise<T | null> {
  return call.catch((error: NodeJS.ErrnoException) => (error.code === "ENOENT" ? null : Promise.reject(error)));
}

/**
 * The error for a backup name that already exists. A backup is never overwritten, because it could be the only good
 * one.
 */
export function nameTaken(location: string): SynodError {
  return new SynodError("SYNOD_ERR_BAD_REQUEST", `${location} exists. Nothing was changed. Choose a new name.`);
}

/** The error for a backup name that another save has claimed, with the empty file `claim`. */
export function nameClaimed(location: string, claim: string): SynodError {
  return new SynodError(
    "SYNOD_ERR_BAD_REQUEST",
    `Another save to ${location} is running, or has failed. Nothing was changed. Choose a new name. If no such save is running, you can also delete ${claim}.`,
  );
}
