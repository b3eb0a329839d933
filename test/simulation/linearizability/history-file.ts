import { createReadStream, createWriteStream, mkdirSync, rmSync, type WriteStream } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { createInterface } from "node:readline";
import { finished } from "node:stream/promises";
import type { Operation } from "../../../src/simulation/linearizability/operation.ts";
import { HistoryFormatError, formatOperation, parseOperation } from "./history-line.ts";

/** Default folder for histories. Not under version control. */
export const HISTORY_FOLDER = ".history";

/** A history that is being written, one line per operation. */
export class HistoryFile {
  readonly path: string;
  readonly #stream: WriteStream;

  /** Creates the file and its folder. Replaces an existing file. */
  constructor(path: string) {
    this.path = resolve(path);
    mkdirSync(dirname(this.path), { recursive: true });
    this.#stream = createWriteStream(this.path);
  }

  /** A file in HISTORY_FOLDER, named after the time at which the run started. */
  static named(name: string): HistoryFile {
    const time = new Date().toISOString().replaceAll(/[:.]/g, "-");
    return new HistoryFile(join(HISTORY_FOLDER, `${name}-${time}-${process.pid}.jsonl`));
  }

  write(operation: Operation): void {
    this.#stream.write(`${formatOperation(operation)}\n`);
  }

  /** Closes the file. Rejects if anything could not be written. */
  async close(): Promise<void> {
    this.#stream.end();
    await finished(this.#stream);
  }

  /** Deletes the file. Histories without violations need not be kept. */
  remove(): void {
    rmSync(this.path, { force: true });
  }
}

/** Reads a whole history. Throws HistoryFormatError with the number of the first invalid line. */
export async function readHistory(path: string): Promise<Operation[]> {
  const operations: Operation[] = [];
  let number = 0;
  for await (const line of createInterface({ input: createReadStream(path), crlfDelay: Infinity })) {
    number++;
    if (line === "") continue;
    try {
      operations.push(parseOperation(line));
    } catch (error) {
      throw error instanceof HistoryFormatError ? new HistoryFormatError(`line ${number}: ${error.message}`) : error;
    }
  }
  return operations;
}
