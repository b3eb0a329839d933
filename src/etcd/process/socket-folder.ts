import { join, SOCKETS_FILE } from "../../engine/storage/folder/folder-layout.ts";
import { readSealed, writeSealed } from "../../engine/storage/folder/sealed-document.ts";
import type { FileSystem } from "../../engine/storage/interface.ts";

/** The Unix sockets of peers lie in the member's working folder. A recovery may run elsewhere, and must find them. */
export async function saveSocketFolder(fileSystem: FileSystem, data: string): Promise<void> {
  // A member must also start on a full disk.
  await writeSealed(fileSystem, join(data, SOCKETS_FILE), { folder: process.cwd() }).catch(() => {});
}

/** Runs `task` in that working folder, if it is known and exists. The absolute path of a socket may be too long. */
export async function inSocketFolder(fileSystem: FileSystem, data: string, task: () => Promise<void>): Promise<void> {
  const before = process.cwd();
  const moved = await readSealed(fileSystem, join(data, SOCKETS_FILE))
    .then((saved) => {
      if (saved !== null) process.chdir(String(saved["folder"]));
      return saved !== null;
    })
    .catch(() => false);
  try {
    await task();
  } finally {
    if (moved) process.chdir(before);
  }
}
