import type { Keyspace } from "../keyspace.ts";
import type { Steps } from "../steps.ts";

/**
 * Expired leases end at this rate of log time, however often the leader advances it. Otherwise a cache whose keys all
 * expire at midnight would hold up the renewals of locks (rule 26, bounded work).
 */
const EXPIRED_LEASES_PER_MS = 10;
/**
 * The most expired leases that one command ends. Renewals wait behind the whole command, so it must be short. At four
 * commands a second, 4,000 leases end each second.
 */
const EXPIRED_LEASES_PER_COMMAND = 1_000;

/**
 * Ends the leases that have expired by `logTimeMs`, and deletes their keys. `elapsedMs` is how far log time has just
 * advanced. It stops early at `lastRevision`, the target of a point-in-time restore.
 */
export function* endExpiredLeases(
  keys: Keyspace,
  logTimeMs: number,
  elapsedMs: number,
  lastRevision: number,
): Steps<void> {
  const most = Math.min(EXPIRED_LEASES_PER_MS * Math.max(1, elapsedMs), EXPIRED_LEASES_PER_COMMAND);
  for (let count = 0; count < most && keys.store.revision < lastRevision; count++) {
    const lease = keys.leases.firstExpired(logTimeMs);
    if (lease === null) return;
    yield* keys.end(lease.id);
    yield;
  }
}
