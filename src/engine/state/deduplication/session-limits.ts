import { LIMITS } from "../../../base/limits.ts";

/**
 * The upper limit for `sessionWindow`, the results that one session keeps. A full session, plus the largest possible
 * result, must fit in one snapshot record.
 */
export const MAX_SESSION_WINDOW = 8192;

/** All members of a cluster must use the same limits. Otherwise their states diverge. */
export interface SessionLimits {
  /** The maximum number of open sessions. Opening another ends the least recently used one. */
  readonly maxSessions: number;
  /** A session ends after this many milliseconds of log time without use. */
  readonly sessionIdleMs: number;
  /**
   * The maximum number of results that one session keeps. A sequence number more than this far above the last
   * acknowledged one is refused as busy. At most 8,192.
   */
  readonly sessionWindow: number;
  /**
   * The maximum number of results across all sessions. Each owner gets a share. Must be at least `sessionWindow`. A
   * large result counts once for each of its parts.
   */
  readonly maxSessionResults: number;
}

export const DEFAULT_SESSION_LIMITS: SessionLimits = Object.freeze({
  maxSessions: LIMITS.sessions.value,
  sessionIdleMs: LIMITS.sessionIdleMs.value,
  sessionWindow: LIMITS.sessionWindow.value,
  maxSessionResults: LIMITS.sessionResults.value,
});
