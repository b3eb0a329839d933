import { basename } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { Check } from "../../../base/input/checks.ts";
import type { FileSystem } from "../interface.ts";
import { readChecksummed, replaceChecksummed } from "./checksummed-json.ts";

/**
 * A small document in the data directory that a running member keeps up to date. No failure of the disk is thrown,
 * because a member must start and serve on a full disk too.
 */
export class SavedDocument<T extends object> {
  /** Null if there is no such document. */
  value: T | null;
  /** Why `value` is not on the disk. Call `save` to try again. */
  problem: string | null = null;
  readonly #fileSystem: FileSystem;
  readonly #path: string;
  #saved: T | null;
  #writing = Promise.resolve();

  private constructor(fileSystem: FileSystem, path: string, value: T | null) {
    this.#fileSystem = fileSystem;
    this.#path = path;
    this.value = this.#saved = value;
  }

  /** Reads the document. One that exists but cannot be read has no fields, so all of them must be optional. */
  static async load<T extends object>(
    fileSystem: FileSystem,
    path: string,
    check: Check<T>,
  ): Promise<SavedDocument<T>> {
    const read = readChecksummed(fileSystem, path).then((document) => document && check(document, ""));
    return new SavedDocument(fileSystem, path, await read.catch(() => check({}, "")));
  }

  /** Replaces the document. Null deletes it. */
  save(value: T | null = this.value): Promise<void> {
    this.value = value;
    return (this.#writing = this.#writing.then(() => this.#write(value)));
  }

  async #write(value: T | null): Promise<void> {
    try {
      if (!isDeepStrictEqual(value, this.#saved)) await replaceChecksummed(this.#fileSystem, this.#path, value);
      this.#saved = value;
      this.problem = null;
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      this.problem = `Cannot write ${basename(this.#path)} in the data directory (${code ?? message}).`;
    }
  }
}
