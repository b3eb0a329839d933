import { write } from "node:fs";

const STANDARD_OUTPUT = 1;
/** How long to collect lines before writing them together. */
const BATCH_MS = 20;
const DEFAULT_MAX_BYTES = 1024 * 1024;

export interface LogOutputOptions {
  /** The file descriptor to write to; standard output by default. */
  readonly fd?: number;
  /** Further file descriptors. Each has its own queue. */
  readonly copyTo?: readonly number[];
  /** The maximum number of bytes waiting to be written. Further lines are dropped. */
  readonly maxBytes?: number;
}

/**
 * Writes log lines in the background, so that a slow or closed reader or a full disk costs log lines but never disturbs
 * the member. Lines that are not written when the process exits are lost; see `flush`.
 */
export class LogOutput {
  readonly #fd: number;
  readonly #maxBytes: number;
  readonly #copies: readonly LogOutput[];
  #waiting: Uint8Array[] = [];
  #waitingBytes = 0;
  #dropped = 0;
  #timer: NodeJS.Timeout | null = null;
  #writing = false;
  #whenIdle: (() => void)[] = [];

  constructor({ fd = STANDARD_OUTPUT, copyTo = [], maxBytes = DEFAULT_MAX_BYTES }: LogOutputOptions = {}) {
    this.#fd = fd;
    this.#maxBytes = maxBytes;
    this.#copies = copyTo.map((copy) => new LogOutput({ fd: copy, maxBytes }));
  }

  /** The number of lines dropped, because too much was waiting or a write failed. */
  get dropped(): number {
    return this.#dropped;
  }

  /** Queues one line, including its newline. */
  write(line: string): void {
    for (const copy of this.#copies) copy.write(line);
    const bytes = Buffer.from(line);
    if (this.#waitingBytes + bytes.length > this.#maxBytes) {
      this.#dropped += 1;
      return;
    }
    this.#waiting.push(bytes);
    this.#waitingBytes += bytes.length;
    if (!this.#writing) this.#timer ??= setTimeout(() => this.#next(), BATCH_MS);
  }

  /** Resolves with true once everything is written, or with false after `timeoutMs`. */
  async flush(timeoutMs: number): Promise<boolean> {
    const written = await Promise.all([this, ...this.#copies].map((output) => output.#flushOwn(timeoutMs)));
    return written.every(Boolean);
  }

  #flushOwn(timeoutMs: number): Promise<boolean> {
    if (!this.#writing) this.#next();
    if (!this.#writing) return Promise.resolve(true);
    return new Promise((resolve) => {
      const timer = setTimeout(() => resolve(false), timeoutMs);
      this.#whenIdle.push(() => {
        clearTimeout(timer);
        resolve(true);
      });
    });
  }

  #next(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    const lines = this.#waiting.splice(0);
    this.#waitingBytes = 0;
    this.#writing = lines.length > 0;
    if (this.#writing) this.#put(Buffer.concat(lines), lines.length);
    else for (const resolve of this.#whenIdle.splice(0)) resolve();
  }

  #put(bytes: Uint8Array, lines: number): void {
    write(this.#fd, bytes, 0, bytes.length, null, (error, written) => {
      const rest = error === null ? bytes.subarray(written) : bytes;
      if (error?.code === "EAGAIN") return void setTimeout(() => this.#put(rest, lines), BATCH_MS);
      if (error !== null) this.#dropped += lines;
      else if (rest.length > 0 && written > 0) return this.#put(rest, lines);
      this.#next();
    });
  }
}
