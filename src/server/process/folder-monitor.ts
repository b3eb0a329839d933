import { join, LOCK_FILE } from "../../engine/storage/folder/folder-layout.ts";
import type { FileSystem } from "../../engine/storage/interface.ts";
import type { MemberClock } from "../../engine/member/member-parts.ts";

/** How often a member checks that its data folder exists. */
const LOOK_MS = 1_000;

/**
 * Calls `lost` if the data folder of a running member is deleted, moved or unmounted. The disk does not report that:
 * the log's file is still open, so writes succeed, but are lost when the process ends. Returns a function that stops
 * the checks.
 */
export function monitorFolder(
  fileSystem: Pick<FileSystem, "list">,
  folder: string,
  clock: Pick<MemberClock, "every">,
  lost: (error: Error) => void,
): () => void {
  // A check can take longer than a second, for example while no more files can be opened.
  let looking = false;
  const look = async (): Promise<void> => {
    if (looking) return;
    looking = true;
    looking = await isMissing(fileSystem, folder);
    if (looking) lost(new Error(explain(folder)));
  };
  return clock.every(LOOK_MS, () => void look());
}

/** Never opens the lock file: closing it would release the lock. */
async function isMissing(fileSystem: Pick<FileSystem, "list">, folder: string): Promise<boolean> {
  try {
    return !(await fileSystem.list(folder)).includes(LOCK_FILE);
  } catch (error) {
    // The log itself notices all other errors.
    return (error as NodeJS.ErrnoException).code === "ENOENT";
  }
}

function explain(folder: string): string {
  return (
    `${join(folder, LOCK_FILE)} is missing, so the data folder was deleted, moved or unmounted while the member ran. ` +
    "Bring the folder back and restart the member, or replace it"
  );
}
