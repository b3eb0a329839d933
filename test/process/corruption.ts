import { readdir, readFile, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";

/** The position of a byte in a data directory. */
export interface Place {
  /** Relative to the directory. */
  readonly file: string;
  readonly at: number;
}

export interface FileOf {
  readonly file: string;
  readonly bytes: number;
}

/** The files in the directory of a stopped member, except the lock file, which has no data. */
export async function filesOf(directory: string): Promise<FileOf[]> {
  const names = (await readdir(directory, { recursive: true })).filter((name) => name !== "lock").sort();
  const all = await Promise.all(names.map(async (file) => ({ file, stats: await stat(join(directory, file)) })));
  return all.filter(({ stats }) => stats.isFile()).map(({ file, stats }) => ({ file, bytes: stats.size }));
}

/** `count` places, evenly distributed over all bytes of `files`. */
export function spread(files: readonly FileOf[], count: number): Place[] {
  const total = files.reduce((sum, { bytes }) => sum + bytes, 0);
  return Array.from({ length: count }, (_, index) => {
    let at = Math.floor(((index + 0.5) * total) / count);
    const found = files.find(({ bytes }) => {
      if (at < bytes) return true;
      at -= bytes;
      return false;
    });
    return { file: found?.file ?? "", at };
  });
}

export async function flipBit(directory: string, { file, at }: Place): Promise<void> {
  const bytes = await readFile(join(directory, file));
  bytes[at] = (bytes[at] as number) ^ (1 << (at % 8));
  await writeFile(join(directory, file), bytes);
}

/** Flips one bit in the written part of the first WAL segment. */
export async function corruptLog(directory: string): Promise<void> {
  const log = (await filesOf(directory)).find(({ file }) => file.endsWith(".wal"));
  await flipBit(directory, { file: log?.file ?? "", at: 30 });
}
