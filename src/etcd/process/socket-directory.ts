import { join, SOCKETS_FILE } from "../../engine/storage/directory/directory-layout.ts";
import { readChecksummed, writeChecksummed } from "../../engine/storage/directory/checksummed-json.ts";
import type { FileSystem } from "../../engine/storage/interface.ts";

/**
 * The Unix sockets of peers lie in the member's working directory. A recovery may run elsewhere, and must find them.
 */
export async function saveSocketDirectory(fileSystem: FileSystem, data: string): Promise<void> {
  // A member must also start on a full disk.
  await writeChecksummed(fileSystem, join(data, SOCKETS_FILE), { directory: process.cwd() }).catch(() => {});
}

/** Runs `task` in that working directory, if it is known and exists. The absolute path of a socket may be too long. */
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
