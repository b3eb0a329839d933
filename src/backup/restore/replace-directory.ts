import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { KEPT_DIRECTORIES } from "../../base/defaults.ts";
import { NodeFileSystem } from "../../engine/storage/disk/file-system.ts";
import { loadBootstrap } from "../../engine/storage/directory/bootstrap-file.ts";
import type { FileSystem } from "../../engine/storage/interface.ts";
import { requireEmptyDirectory, locked } from "./empty-directory.ts";

const KEPT_PATTERN = /^replaced-\d{14}$/;

export interface Replacement {
  /** "build" only prepares the new data directory beside the old one. "write" also puts it in the old one's place. */
  readonly step: "build" | "write";
  /** The data directory. Its parent must belong to synod too. */
  readonly data: string;
  /** The id of the new cluster. */
  readonly cluster: string;
  /** The new name of the old directory. */
  readonly kept: string;
}

/**
 * Sets a data directory aside, whatever is in it, and puts the directory that `build` writes in its place. It can be
 * interrupted and repeated, and never touches a directory of the new cluster. Throws `SYNOD_ERR_DIRECTORY_LOCKED` while
 * an old member runs.
 */
export async function replaceDirectory(
  { step, data, cluster, kept }: Replacement,
  build: (directory: string) => Promise<unknown>,
  fileSystem: FileSystem = new NodeFileSystem(),
): Promise<void> {
  const volume = dirname(data);
  const [partial, next, old] = [join(volume, "partial"), join(volume, "next"), join(volume, kept)];
  const isNew = async (directory: string): Promise<boolean> =>
    (await loadBootstrap(fileSystem, directory).catch(() => null))?.cluster === cluster;
  await fileSystem.makeDirectory(data);
  // Lock the whole volume: Kubernetes may run two pods of one job, and the data directory's own lock moves when the
  // directory is renamed.
  await locked(fileSystem, volume, async () => {
    if (await isNew(data)) return;
    if (!existsSync(old))
      await locked(fileSystem, data, async () => {
        if (!(await isNew(next))) {
          for (const directory of [partial, next]) await rm(directory, { recursive: true, force: true });
          await fileSystem.makeDirectory(partial);
          await build(partial);
          await fileSystem.rename(partial, next);
        }
        if (step === "build") return;
        // Delete the old data directory if it is empty. Only a few old directories are kept, so setting an empty one
        // aside could displace one with data.
        const isEmpty = await requireEmptyDirectory(fileSystem, data).then(
          () => true,
          () => false,
        );
        await (isEmpty ? rm(data, { recursive: true }) : fileSystem.rename(data, old));
      });
    if (step === "write" && existsSync(next)) await fileSystem.rename(next, data);
  });
  await fileSystem.syncDirectory(volume);
  const earlier = (await fileSystem.list(volume)).filter((name) => KEPT_PATTERN.test(name) && name !== kept);
  const surplus = earlier
    .sort()
    .reverse()
    .slice(KEPT_DIRECTORIES - Number(existsSync(old)));
  for (const name of surplus) await rm(join(volume, name), { recursive: true, force: true });
}
