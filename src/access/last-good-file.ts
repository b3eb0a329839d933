import { readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import { fileFingerprint } from "./access-file.ts";

/** A file that is reloaded periodically. If it breaks or disappears, its last good content stays in use. */
export class LastGoodFile<T> {
  value: T | null = null;
  /** The fingerprint of the text that `value` came from. */
  fingerprint: string | null = null;
  /** Why the file on disk is not in use. A file that never existed is not a problem. */
  problem: string | null = null;
  readonly #name: string;
  readonly #maxBytes: number;
  readonly #parse: (text: string) => T;
  #text: string | null = null;

  /** `parse` throws an error whose message is a sentence about the file. */
  constructor(name: string, maxBytes: number, parse: (text: string) => T) {
    this.#name = name;
    this.#maxBytes = maxBytes;
    this.#parse = parse;
  }

  /** Resolves with true if `value` changed. Never rejects. */
  async refresh(folder: string): Promise<boolean> {
    try {
      const text = await this.#read(join(folder, this.#name));
      const isNew = text !== this.#text;
      if (isNew) {
        this.value = this.#parse(text);
        this.fingerprint = fileFingerprint(text);
        this.#text = text;
      }
      this.problem = null;
      return isNew;
    } catch (error) {
      const { code, syscall, message } = error as NodeJS.ErrnoException;
      if (code === "ENOENT") this.problem = this.value === null ? null : `${this.#name} is missing.`;
      else this.problem = syscall === undefined ? message : `Cannot read ${this.#name} (${code}).`;
      return false;
    }
  }

  async #read(path: string): Promise<string> {
    const found = await stat(path);
    if (!found.isFile() || found.size > this.#maxBytes)
      throw new Error(`${this.#name} must be a file of at most ${this.#maxBytes / 1024} KiB.`);
    return readFile(path, "utf8");
  }
}
