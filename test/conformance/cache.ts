import { hash } from "node:crypto";
import { existsSync, globSync, readFileSync } from "node:fs";
import { mkdir, mkdtemp, rename, rm } from "node:fs/promises";
import { homedir } from "node:os";
import { join } from "node:path";

export const CACHE = process.env["SYNOD_CONFORMANCE"] ?? join(homedir(), ".cache", "synod-conformance");

/** Returns a directory that `build` has filled. It builds again if a file that matches `sources` has changed. */
export async function cached(
  name: string,
  sources: string,
  build: (directory: string) => Promise<void>,
): Promise<string> {
  const files = globSync(sources, { cwd: import.meta.dirname }).toSorted();
  const contents = Buffer.concat(files.map((file) => readFileSync(join(import.meta.dirname, file))));
  const directory = join(CACHE, "builds", `${name}-${hash("sha256", contents).slice(0, 12)}`);
  if (existsSync(directory)) return directory;
  console.error(`building ${name}`);
  await mkdir(join(CACHE, "builds"), { recursive: true });
  const partial = await mkdtemp(`${directory}.partial-`);
  try {
    await build(partial);
    // Another run may have been faster.
    if (!existsSync(directory)) await rename(partial, directory);
  } finally {
    await rm(partial, { recursive: true, force: true });
  }
  return directory;
}
