import { mkdtemp, readdir, rm } from "node:fs/promises";
import { hostname, tmpdir } from "node:os";
import { join } from "node:path";
import { writing } from "../files/local-files.ts";

const PREFIX = `synod-archiver-${hostname()}+`;

/** Creates a private directory, whose name says which process owns it. */
export function makeScratch(parent = tmpdir()): Promise<string> {
  return writing(`temporary files to ${parent} (see --scratch)`, () =>
    mkdtemp(join(parent, `${PREFIX}${process.pid}-`)),
  );
}

/** Deletes the directories of killed archivers, so that a crash loop fills no disk. Call it before `makeScratch`. */
export async function removeLeftovers(parent = tmpdir()): Promise<void> {
  for (const name of await readdir(parent).catch(() => []))
    if (name.startsWith(PREFIX) && hasEnded(Number.parseInt(name.slice(PREFIX.length))))
      await removeScratch(join(parent, name));
}

/**
 * Deletes a scratch directory. Errors are ignored, because it may belong to another user, or a killed job may still
 * write to it. The next start tries again.
 */
export function removeScratch(directory: string): Promise<void> {
  return rm(directory, { recursive: true, force: true, maxRetries: 3 }).catch(() => {});
}

/**
 * Whether the owner of a scratch directory has exited. Our own pid counts as exited, because each start in a container
 * gets the same one.
 */
function hasEnded(pid: number): boolean {
  try {
    return pid === process.pid || !process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "ESRCH";
  }
}
