import { systemClock } from "../../base/system/system-clock.ts";
import type { Cancel } from "../../base/time/clock.ts";
import type { PinnedDirectory } from "../../engine/storage/disk/pinned-directory.ts";
import type { Logger } from "pino";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { MemberService } from "../service/member-service.ts";
import { repeatFilter } from "./repeat-filter.ts";

/** How often a member checks that its data directory is in place. */
const DIRECTORY_CHECK_MS = 1_000;

/**
 * Checks every second that the data directory is still in place. If it is deleted or unmounted, the WAL's file stays
 * open, so writes would succeed although the next process could not find them.
 */
export function monitorDirectory(directory: PinnedDirectory): Cancel {
  // Only one check runs at a time, so that checks do not pile up on a disk that hangs.
  let looking = false;
  const look = async (): Promise<void> => {
    if (looking) return;
    looking = true;
    // Disk errors can be ignored here, because the WAL notices a failing disk itself.
    await directory.check().catch(() => {});
    looking = false;
  };
  return systemClock.every(DIRECTORY_CHECK_MS, () => void look());
}

/**
 * How often a member compares its list of peers with its configuration. Both are local, so a slow link or disk cannot
 * cause a false warning.
 */
const LIST_CHECK_MS = 1_000;

/** Warns while a member's list of peers differs from its cluster. Returns a function that stops the checks. */
export function monitorList(service: MemberService, log: Logger, onVoteLost?: (why: SynodError) => void): () => void {
  const isDue = repeatFilter(() => systemClock.nowMs());
  return systemClock.every(LIST_CHECK_MS, () => {
    const { mismatch, role } = service.status();
    if (mismatch === undefined || !isDue(mismatch)) return;
    log.warn(`This member does not match its list of peers. ${mismatch}`);
    if (role === "removed") onVoteLost?.(new SynodError("SYNOD_ERR_LEFT", mismatch));
  });
}
