import type { Logger } from "pino";
import { SynodError } from "../../base/errors/synod-error.ts";
import { systemClock } from "../../base/system/system-clock.ts";
import type { MemberService } from "../service/member-service.ts";
import { repeatFilter } from "./repeat-filter.ts";

/** A check reads only this member's own state, so a slow link or disk cannot mislead it. */
const CHECK_MS = 1_000;

/** Warns while a member's list of peers differs from its cluster. Returns a function that stops the checks. */
export function monitorList(service: MemberService, log: Logger, onVoteLost?: (why: SynodError) => void): () => void {
  const isDue = repeatFilter(() => systemClock.nowMs());
  return systemClock.every(CHECK_MS, () => {
    const { mismatch, role } = service.status();
    if (mismatch === undefined || !isDue(mismatch)) return;
    log.warn(`This member does not match its list of peers. ${mismatch}`);
    if (role === "removed") onVoteLost?.(new SynodError("SYNOD_ERR_LEFT", mismatch));
  });
}
