import { randomUUID } from "node:crypto";
import { createReadStream } from "node:fs";
import { type FileHandle, open, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { badRequest } from "../../base/input/checks.ts";
import { keyText } from "../../client/values/key-text.ts";
import { writing } from "../files/local-files.ts";
import { countBytes, type Progress } from "../../base/text/progress.ts";
import { type KeyLine, type Pair, readExport } from "./format.ts";

/**
 * The size of a batch, well within the limits of a transaction. A value above `BATCH_BYTES` gets a batch of its own.
 */
const BATCH_KEYS = 100;

const BATCH_BYTES = 512 * 1024;

export async function openExport(path: string, progress: Progress): Promise<FileHandle> {
  const found = await stat(path);
  if (found.isDirectory()) throw badRequest(`${path} is a directory. Give a file from \`synod kv export\`.`);
  return found.isFile() ? open(path) : copyOf(createReadStream(path), progress);
}

/**
 * Copies a pipe to a temporary file, because an import reads its input several times. The file is unlinked at once, so
 * nothing stays behind if this process is killed.
 */
export function copyOf(pipe: AsyncIterable<Buffer>, progress: Progress): Promise<FileHandle> {
  const path = join(tmpdir(), `synod-import-${randomUUID()}`);
  return writing(`a temporary file to ${tmpdir()} (see TMPDIR)`, async () => {
    const file = await open(path, "wx+", 0o600);
    try {
      await rm(path);
      await progress("reading the export", (report) => writeFile(file, countBytes(pipe, report)));
      return file;
    } catch (error) {
      await file.close();
      throw error;
    }
  });
}

export function pairsIn(file: FileHandle): AsyncIterable<Pair> {
  return readExport(file.createReadStream({ start: 0, autoClose: false, highWaterMark: BATCH_BYTES }));
}

/** Validates a whole export, and resolves with its number of keys. */
export function checkExport(file: FileHandle, progress: Progress): Promise<number> {
  return progress("checking the export", async (report) => {
    let keys = 0;
    for await (const _ of pairsIn(file)) report(`${(keys += 1)} keys`);
    return keys;
  });
}

/**
 * Groups keys into batches for one transaction each. A repeated key, as in an edited export, begins a new batch,
 * because a transaction cannot write a key twice.
 */
export async function* inBatches<T extends KeyLine>(pairs: AsyncIterable<T>): AsyncGenerator<T[], void> {
  const batch = new Map<string, T>();
  let bytes = 0;
  for await (const pair of pairs) {
    const name = keyText(pair.key);
    const size = pair.key.length + (pair.value?.length ?? 0);
    const fits = batch.size < BATCH_KEYS && bytes + size <= BATCH_BYTES && !batch.has(name);
    if (!fits && batch.size > 0) {
      yield [...batch.values()];
      batch.clear();
      bytes = 0;
    }
    batch.set(name, pair);
    bytes += size;
  }
  if (batch.size > 0) yield [...batch.values()];
}
