import { systemClock } from "../../base/system/system-clock.ts";
import type { Cancel } from "../../base/time/clock.ts";
import type { PinnedFolder } from "../../engine/storage/disk/pinned-folder.ts";

/** How often a member checks that its data folder is in place. */
const LOOK_MS = 1_000;

/** The log's file stays open when its folder goes. So writes succeed, but the next process would not find them. */
export function monitorFolder(folder: PinnedFolder): Cancel {
  // A disk that hangs must not collect a check for each second.
  let looking = false;
  const look = async (): Promise<void> => {
    if (looking) return;
    looking = true;
    // The log itself notices a disk that fails.
    await folder.check().catch(() => {});
    looking = false;
  };
  return systemClock.every(LOOK_MS, () => void look());
}
