import { dirname } from "node:path";
import { TEMPORARY_SUFFIX } from "../directory/directory-layout.ts";
import type { FileHandle, FileSystem } from "../interface.ts";

/**
 * Replaces a file atomically: after a crash `path` has either its old contents or what `fill` wrote. Writes a temporary
 * file, syncs it, renames it and syncs the directory. `check` can verify the temporary file before the rename.
 */
export async function replaceFile(
  fileSystem: FileSystem,
  path: string,
  fill: (file: FileHandle) => Promise<void>,
  check?: (temporaryPath: string) => Promise<void>,
): Promise<void> {
  const temporary = path + TEMPORARY_SUFFIX;
  await fileSystem.remove(temporary);
  const file = await fileSystem.open(temporary, "create");
  try {
    try {
      await fill(file);
      await file.datasync();
    } finally {
      await file.close();
    }
    await check?.(temporary);
  } catch (error) {
    // Delete the temporary file, because the disk may be full.
    await fileSystem.remove(temporary).catch(() => {});
    throw error;
  }
  await fileSystem.rename(temporary, path);
  await fileSystem.syncDirectory(dirname(path));
}
