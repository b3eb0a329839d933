import { join, SOCKETS_FILE } from "../../engine/storage/directory/directory-layout.ts";
import { readChecksummed, writeChecksummed } from "../../engine/storage/directory/checksummed-json.ts";
import type { FileSystem } from "../../engine/storage/interface.ts";

/** Records the working directory, which holds the peers' Unix sockets, for a recovery that runs from elsewhere. */
export async function saveSocketDirectory(fileSystem: FileSystem, data: string): Promise<void> {
  // Ignore a failed write, because a member must also start on a full disk.
  await writeChecksummed(fileSystem, join(data, SOCKETS_FILE), { directory: process.cwd() }).catch(() => {});
}

/** Runs `task` in the directory recorded by `saveSocketDirectory`, if any. A socket's absolute path may be too long. */
export async function inSocketDirectory(
  fileSystem: FileSystem,
  data: string,
  task: () => Promise<void>,
): Promise<void> {
  const before = process.cwd();
  const moved = await readChecksummed(fileSystem, join(data, SOCKETS_FILE))
    .then((saved) => {
      if (saved !== null) process.chdir(String(saved["directory"]));
      return saved !== null;
    })
    .catch(() => false);
  try {
    await task();
  } finally {
    if (moved) process.chdir(before);
  }
}
