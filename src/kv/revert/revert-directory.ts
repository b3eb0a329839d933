import { createHash } from "node:crypto";
import { readdir, rm, rmdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { writing, clientFiles } from "../../backup/files/local-files.ts";

const GIT_IGNORE = ".gitignore";

/** The files of one revert. The same command finds them again after an interruption. */
export class RevertDirectory implements AsyncDisposable {
  /**
   * The file with the past keys. It stays until the revert is complete, because the revert's own writes can cause their
   * revision to be compacted.
   */
  readonly past: string;
  readonly path: string;

  /**
   * Opens the directory that is named after the hash of `request`, which must hold everything that selects the past
   * keys.
   */
  static async open(parent: string, request: readonly unknown[]): Promise<RevertDirectory> {
    const directory = new RevertDirectory(
      join(parent, createHash("sha256").update(JSON.stringify(request)).digest("hex").slice(0, 12)),
    );
    await writing(`to ${parent} (see --directory)`, async () => {
      await clientFiles.makeDirectory(directory.path);
      // Make Git ignore this directory, because the values may be secrets, and it is often inside a repository.
      await writeFile(join(directory.path, GIT_IGNORE), "*\n");
      for (const path of await directory.#files(/\.tmp$/)) await rm(path, { force: true });
    });
    return directory;
  }

  private constructor(path: string) {
    this.path = path;
    this.past = join(path, "past.jsonl");
  }

  /** The files with the replaced values of each run, newest first. */
  async replaced(): Promise<string[]> {
    return (await this.#files(/^replaced-\d+\.jsonl$/)).sort((a, b) => b.localeCompare(a, "en", { numeric: true }));
  }

  /**
   * The path of the file for `--undo`. Overwriting an earlier run's file of the same `revision` loses nothing, because
   * no key has changed since.
   */
  replacedAt(revision: number): string {
    return join(this.path, `replaced-${revision}.jsonl`);
  }

  async #files(pattern: RegExp): Promise<string[]> {
    return (await readdir(this.path)).filter((name) => pattern.test(name)).map((name) => join(this.path, name));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if ((await this.#files(/\.(jsonl|tmp)$/)).length > 0) return;
    await rm(join(this.path, GIT_IGNORE), { force: true });
    await rmdir(this.path).catch(() => {});
  }
}
