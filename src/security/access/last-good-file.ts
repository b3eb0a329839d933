import { lstat, readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import { decodeText } from "../../base/input/text-file.ts";
import { fileFingerprint } from "./access-file.ts";

/** A file that is reloaded periodically. If it breaks or disappears, its last good content stays in use. */
export class LastGoodFile<T> {
  value: T | null = null;
  /** The fingerprint of the text that `value` came from. */
  fingerprint: string | null = null;
  /** Why the file on disk is not in use. A file that never existed is not a problem. */
  problem: string | null = null;
  /** Whether anything ever had the file's name, even something corrupt or a dangling link. */
  existed = false;
  readonly #name: string;
  readonly #maxBytes: number;
  readonly #parse: (text: string) => T | Promise<T>;
  #text: string | null = null;

  /** `parse` throws an error whose message is a sentence about the file. */
  constructor(name: string, maxBytes: number, parse: (text: string) => T | Promise<T>) {
    this.#name = name;
    this.#maxBytes = maxBytes;
    this.#parse = parse;
  }

  /** The file exists or existed, but never had good content. The member must then refuse what the file guards. */
  get isUnusable(): boolean {
    return this.existed && this.value === null;
  }

  /** Goes back to the state of a file that never existed. */
  forget(): void {
    this.value = this.fingerprint = this.problem = this.#text = null;
    this.existed = false;
  }

  get isMissing(): boolean {
    return this.problem === `${this.#name} is missing.`;
  }

  /** Resolves with true if `value` or `isUnusable` changed. Never rejects. */
  async refresh(directory: string): Promise<boolean> {
    const path = join(directory, this.#name);
    try {
      const text = await this.#read(path);
      const isNew = text !== this.#text;
      if (isNew) {
        this.value = await this.#parse(text);
        this.fingerprint = fileFingerprint(text);
        this.#text = text;
      }
      this.existed = true;
      this.problem = null;
      return isNew;
    } catch (error) {
      const { code, syscall, message } = error as NodeJS.ErrnoException;
      const isNew = !this.existed;
      if (isNew && code === "ENOENT" && !(await isLink(path))) return false;
      this.existed = true;
      if (code === "ENOENT") this.problem = `${this.#name} is missing.`;
      else this.problem = syscall === undefined ? message : `Cannot read ${this.#name} (${code}).`;
      return isNew;
    }
  }

  async #read(path: string): Promise<string> {
    const found = await stat(path);
    if (!found.isFile() || found.size > this.#maxBytes)
      throw new Error(`${this.#name} must be a file of at most ${this.#maxBytes / 1024} KiB.`);
    return decodeText(await readFile(path), this.#name);
  }
}

async function isLink(path: string): Promise<boolean> {
  return (await lstat(path).catch(() => null))?.isSymbolicLink() === true;
}
