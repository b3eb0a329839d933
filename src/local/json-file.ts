import { readFileSync, renameSync, writeFileSync } from "node:fs";

/**
 * Replaces a small JSON file atomically: readers see the old or the new content, never a partial write. Not synced to
 * disk.
 */
export function writeJson(path: string, value: unknown): void {
  const temporary = `${path}.tmp`;
  writeFileSync(temporary, `${JSON.stringify(value, null, 2)}\n`, { mode: 0o600 });
  renameSync(temporary, path);
}

/** The parsed content, or null if the file is missing or not JSON. */
export function readJson(path: string): unknown {
  try {
    return JSON.parse(readFileSync(path, "utf8"));
  } catch {
    return null;
  }
}
