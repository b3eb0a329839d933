import { closeSync, openSync, renameSync, writeSync } from "node:fs";
import { bestEffort } from "./best-effort.ts";

const MAX_BYTES = 8 * 1024 * 1024;

/** The output of one node's process, in at most two files of `MAX_BYTES`. The older one has the suffix `.1`. */
export class LogFile {
  readonly #path: string;
  #file: number | null = null;
  #isOpen = false;
  #bytes = 0;

  constructor(path: string) {
    this.#path = path;
  }

  /** Starts a new file. The current one becomes the older one. */
  rotate(): void {
    this.close();
    this.#isOpen = true;
    this.#bytes = 0;
    bestEffort(() => renameSync(this.#path, `${this.#path}.1`));
    this.write(new Uint8Array(0));
  }

  write(bytes: Uint8Array): void {
    if (!this.#isOpen) return;
    if (this.#bytes > 0 && this.#bytes + bytes.length > MAX_BYTES) this.rotate();
    bestEffort(() => (this.#bytes += writeSync((this.#file ??= openSync(this.#path, "w", 0o600)), bytes)));
  }

  close(): void {
    if (this.#file !== null) closeSync(this.#file);
    this.#file = null;
    this.#isOpen = false;
  }
}
