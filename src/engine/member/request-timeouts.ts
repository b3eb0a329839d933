import { LIMITS } from "../../base/limits.ts";
import type { Timeouts } from "../../paxos/measured-timeouts.ts";

/** Timeouts grow with the commit latency up to this value, which allows for a round trip of 500 ms and syncs of 1 s. */
const SLOWEST_COMMIT_MS = 2_500;

interface WaitRule {
  /** The minimum timeout, which applies on a fast network with fast disks. */
  readonly leastMs: number;
  /** The timeout as a multiple of the measured commit latency. It applies if it exceeds `leastMs`. */
  readonly commits: number;
  /** Which latency to multiply: the fastest quorum's, or the slowest member's if the wait can depend on any member. */
  readonly pace: "commitMs" | "slowestVoteMs";
}

/**
 * Everything for which a member waits on disks and links, outside the core. docs/reference/timers.md has a row for
 * each.
 */
export const WAITS = {
  /**
   * The timeout of a client's read or write. It allows for an election, the new leader's first entry, and the request's
   * own commit.
   */
  request: { leastMs: LIMITS.writeWaitMs.value, commits: 6, pace: "commitMs" },
  /**
   * The largest lead of the leader's log time (the clock for leases) over what a quorum has confirmed. A confirmation
   * can take one commit, and the next one starts a bit later.
   */
  logAhead: { leastMs: 1_000, commits: 1.5, pace: "commitMs" },
  /** A member without a leader keeps its streams open for this long, and for at least two election timeouts. */
  election: { leastMs: 0, commits: 4, pace: "commitMs" },
  /**
   * The timeout of a membership change. It allows for committing the change, phase 1 with the new voters, a no-op, and
   * a `chosen` record on each disk.
   */
  change: { leastMs: 10_000, commits: 12, pace: "slowestVoteMs" },
  /**
   * How long a member waits before it resends a membership request to the same leader, which drops its answer if the
   * link's queue is full.
   */
  askAgain: { leastMs: 1_000, commits: 6, pace: "slowestVoteMs" },
  /** The timeout of a leadership transfer that a client asked for. The request may first have to reach the leader. */
  transfer: { leastMs: 2_000, commits: 8, pace: "slowestVoteMs" },
  /** How long a leader waits for a transfer that it began itself. The Paxos core's own timeout is shorter. */
  handOver: { leastMs: 1_000, commits: 6, pace: "slowestVoteMs" },
  /**
   * How long a stopping member waits for its open requests. It allows for the next leader's first entry, and then the
   * requests' own commit.
   */
  drain: { leastMs: 500, commits: 3, pace: "commitMs" },
  /**
   * The timeout of a whole shutdown: `handOver`, `drain`, and the last syncs. It stays below Kubernetes' default grace
   * period of 30 s.
   */
  stop: { leastMs: 5_000, commits: 11, pace: "slowestVoteMs" },
} as const satisfies Record<string, WaitRule>;

export type Wait = keyof typeof WAITS;

/** The timeout named `wait`, scaled to the measured disk and network latency, in milliseconds. */
export function waitMs(wait: Wait, measured: Pick<Timeouts, WaitRule["pace"]>): number {
  const { leastMs, commits, pace } = WAITS[wait];
  return Math.max(leastMs, Math.ceil(commits * Math.min(measured[pace], SLOWEST_COMMIT_MS)));
}
