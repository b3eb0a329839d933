import { createHash, randomUUID } from "node:crypto";
import { readdir, rm, rmdir } from "node:fs/promises";
import { join } from "node:path";
import { writing, clientFiles } from "../files/local-files.ts";
import { moveFile } from "./key-file.ts";

/** The files of one revert. The same command finds them again after an interruption. */
export class RevertDirectory implements AsyncDisposable {
  /**
   * The file with the past keys. It stays until the revert is complete, because the revert's own writes can cause their
   * revision to be compacted.
   */
  readonly past: string;
  /** The path of the temporary file with the present values of the keys that the revert would replace. */
  readonly preview: string;
  readonly #path: string;

  /**
   * Opens the directory that is named after the hash of `request`, which must hold everything that selects the past
   * keys.
   */
  static async open(parent: string, request: readonly unknown[]): Promise<RevertDirectory> {
    const directory = new RevertDirectory(
      join(parent, createHash("sha256").update(JSON.stringify(request)).digest("hex").slice(0, 12)),
    );
    await writing(`to ${parent} (see --directory)`, async () => {
      await clientFiles.makeDirectory(directory.#path);
      for (const path of await directory.#files(/\.tmp$/)) await rm(path, { force: true });
    });
    return directory;
  }

  private constructor(path: string) {
    this.#path = path;
    this.past = join(path, "past.jsonl");
    this.preview = join(path, `preview-${randomUUID()}.tmp`);
  }

  /** The files with the replaced values of each run, newest first. */
  async replaced(): Promise<string[]> {
    return (await this.#files(/^replaced-\d+\.jsonl$/)).sort((a, b) => b.localeCompare(a, "en", { numeric: true }));
  }

  /**
   * Keeps the preview file for `--undo`, and returns its new path. Overwriting an earlier run's file of the same
   * `revision` loses nothing, because no key has changed since.
   */
  async keepPreview(revision: number): Promise<string> {
    const path = join(this.#path, `replaced-${revision}.jsonl`);
    await moveFile(this.preview, path);
    return path;
  }

  async #files(pattern: RegExp): Promise<string[]> {
    return (await readdir(this.#path)).filter((name) => pattern.test(name)).map((name) => join(this.#path, name));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await rm(this.preview, { force: true });
    // Remove the directory only if it is empty; `rmdir` fails otherwise.
    await rmdir(this.#path).catch(() => {});
  }
}
