import { randomUUID } from "node:crypto";
import { createReadStream, existsSync } from "node:fs";
import { opendir, rename, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { SynodError } from "../../base/errors/synod-error.ts";
import { NodeFileSystem } from "../../engine/storage/disk/file-system.ts";
import type { BackupStore } from "./backup-store.ts";
import { readError, reading, writeParts, writing } from "./local-files.ts";

/** Matches a backup that is not complete or not checked yet. */
const STAGED = /^synod-[0-9a-f-]{36}\.backup\.tmp$/;
/** A member aborts a backup after ten minutes, so a file that has not changed for this long is abandoned. */
const LEFTOVER_AFTER_MS = 60 * 60_000;
const LISTING = { bufferSize: 1_024 };
const READ_BYTES = 1024 * 1024;

/** Backups in a folder on a disk. */
export class BackupFolder implements BackupStore {
  readonly #folder: string;

  constructor(folder: string) {
    this.#folder = folder;
  }

  locate(name: string): string {
    return join(this.#folder, name);
  }

  async *list(): AsyncGenerator<string> {
    try {
      for await (const { name } of await opendir(this.#folder, LISTING))
        if (!STAGED.test(name) && name !== "lost+found") yield name;
    } catch (error) {
      throw readError(this.#folder, error);
    }
  }

  has(name: string): Promise<boolean> {
    return stat(this.locate(name)).then(
      () => true,
      () => false,
    );
  }

  read<T>(name: string, consume: (parts: AsyncIterable<Uint8Array>) => Promise<T>): Promise<T> {
    const path = this.locate(name);
    return reading(path, async () => {
      // Most segments are tiny, and each read allocates a whole buffer.
      const highWaterMark = Math.min((await stat(path)).size || READ_BYTES, READ_BYTES);
      // Opening the file can fail before `consume` reads from it. Its first read then throws.
      return consume(createReadStream(path, { highWaterMark }).on("error", () => {}));
    });
  }

  /**
   * Creates the folder and deletes leftovers from interrupted backups. The staged file is in the same folder, so `add`
   * only has to rename it.
   */
  stage(): Promise<string> {
    return writing(this.#folder, async () => {
      await new NodeFileSystem().makeFolder(this.#folder);
      for await (const { name } of await opendir(this.#folder, LISTING)) {
        if (!STAGED.test(name)) continue;
        // Another backup may finish and rename its file meanwhile.
        const file = await stat(this.locate(name)).catch(() => null);
        if (file !== null && Date.now() - file.mtimeMs > LEFTOVER_AFTER_MS) await this.remove(name);
      }
      return this.#unusedPath();
    });
  }

  async add(name: string, staged: string): Promise<void> {
    const path = this.locate(name);
    if (existsSync(path)) throw nameTaken(path);
    await this.#publish(staged, path);
  }

  async put(name: string, bytes: Uint8Array): Promise<void> {
    const staged = this.#unusedPath();
    try {
      await writeParts(staged, [bytes]);
      await this.#publish(staged, this.locate(name));
    } catch (error) {
      await rm(staged, { force: true }).catch(() => {});
      throw error;
    }
  }

  #unusedPath(): string {
    return this.locate(`synod-${randomUUID()}.backup.tmp`);
  }

  #publish(staged: string, path: string): Promise<void> {
    return writing(path, async () => {
      await rename(staged, path);
      await new NodeFileSystem().syncFolder(this.#folder);
    });
  }

  remove(name: string): Promise<void> {
    return writing(this.#folder, () => rm(this.locate(name), { force: true }));
  }
}

/** No backup is ever overwritten: it could be the only good one. */
export function nameTaken(location: string): SynodError {
  return new SynodError("SYNOD_ERR_BAD_REQUEST", `${location} exists. Nothing was changed. Choose a new name.`);
}
