import { systemClock } from "../../base/system/system-clock.ts";
import type { Cancel } from "../../base/time/clock.ts";
import type { PinnedDirectory } from "../../engine/storage/disk/pinned-directory.ts";
import type { Logger } from "pino";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { MemberService } from "../service/member-service.ts";
import { repeatFilter } from "./repeat-filter.ts";

/** How often a member checks that its data directory is in place. */
const DIRECTORY_CHECK_MS = 1_000;

/** The WAL's file stays open when its directory goes. So writes succeed, but the next process would not find them. */
export function monitorDirectory(directory: PinnedDirectory): Cancel {
  // A disk that hangs must not collect a check for each second.
  let looking = false;
  const look = async (): Promise<void> => {
    if (looking) return;
    looking = true;
    // The WAL itself notices a disk that fails.
    await directory.check().catch(() => {});
    looking = false;
  };
  return systemClock.every(DIRECTORY_CHECK_MS, () => void look());
}

/** A check reads only this member's own state, so a slow link or disk cannot mislead it. */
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
