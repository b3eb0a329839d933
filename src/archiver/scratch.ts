import { mkdtemp, readdir, rm } from "node:fs/promises";
import { hostname, tmpdir } from "node:os";
import { join } from "node:path";
import { writing } from "../store/backup/local-files.ts";

/** Creates a private folder. It first deletes those of killed archivers, so that a crash loop fills no disk. */
export function makeScratch(parent = tmpdir()): Promise<string> {
  const prefix = `synod-archiver-${hostname()}+`;
  return writing(`temporary files to ${parent} (see --scratch)`, async () => {
    for (const name of await readdir(parent))
      if (name.startsWith(prefix) && hasEnded(Number.parseInt(name.slice(prefix.length))))
        await removeScratch(join(parent, name));
    return mkdtemp(join(parent, `${prefix}${process.pid}-`));
  });
}

/** The folder may belong to another user, or a killed job may still write to it. The next backup tries again. */
export function removeScratch(folder: string): Promise<void> {
  return rm(folder, { recursive: true, force: true, maxRetries: 3 }).catch(() => {});
}

/** In a container, each start gets the same process id. */
function hasEnded(pid: number): boolean {
  try {
    return pid === process.pid || !process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "ESRCH";
  }
}
