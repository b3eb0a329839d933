import { constants, lstat, stat } from "node:fs/promises";
import { join } from "node:path";
import { readText } from "../../base/input/text-file.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { type Key, parseKey } from "./key.ts";
import { KeyRing } from "./key-ring.ts";

/** File names: the key in use and, during a rotation, the one before it. */
export const CURRENT = "current";
const PREVIOUS = "previous";

/**
 * Reads the keys in a directory, such as a mounted Secret: the file `current` and, if it exists, `previous`. Throws
 * `SYNOD_ERR_BAD_REQUEST` if there is no current key or a file does not contain a key.
 */
export async function readKeyDir(directory: string, withPrevious = true): Promise<readonly Key[]> {
  const current = await readKey(join(directory, CURRENT));
  if (current === null)
    throw new SynodError("SYNOD_ERR_BAD_REQUEST", `The key directory ${directory} has no file "${CURRENT}".`);
  const previous = withPrevious ? await readKey(join(directory, PREVIOUS)) : null;
  return previous === null ? [current] : [current, previous];
}

/** The keys in a directory, for a command. They are read again for each connection, so the command survives a rotation. */
export async function followKeyDir(directory: string): Promise<KeyRing> {
  return new KeyRing(await readKeyDir(directory), () => readKeyDir(directory));
}

async function readKey(path: string): Promise<Key | null> {
  let text: string;
  try {
    text = await readText(path);
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    // A dangling link is a corrupt key, not a missing one.
    if (code === "ENOENT" && (await lstat(path).catch(() => null)) === null) return null;
    throw new SynodError("SYNOD_ERR_BAD_REQUEST", `Cannot read the key: ${message}`);
  }
  return parseKey(text, path);
}

/** The paths of the cluster keys in a key directory. */
export function keyPaths(directory: string): readonly string[] {
  return [CURRENT, PREVIOUS].map((name) => join(directory, name));
}

/** A warning for each of these key files that every user can read. Skips files that do not exist. */
export async function warningsAboutKeys(paths: readonly (string | undefined)[]): Promise<string[]> {
  // Skip the check on Windows, which has no Unix file modes.
  if (process.platform === "win32") return [];
  const warnings: string[] = [];
  for (const path of paths.filter((given) => given !== undefined)) {
    const mode = (await stat(path).catch(() => null))?.mode ?? 0;
    if ((mode & constants.S_IROTH) !== 0)
      warnings.push(`Every user of this machine can read ${path}, which holds a key. Protect it with chmod 600.`);
  }
  return warnings;
}
