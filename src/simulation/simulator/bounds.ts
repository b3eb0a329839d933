import { PROBE_MS } from "../../paxos/disk-stall.ts";
import { slowestStepMs } from "./latency-profile.ts";
import { BACKLOG_BYTES, type Plan } from "./plan.ts";

/** How long the cluster may take for what the checkers expect, in simulated milliseconds. */
export interface Bounds {
  /**
   * Once a quorum is healed, a write must be acknowledged within this time. Once everything is healed, every request
   * must also be answered. It covers restarts, elections, catch-up and client timeouts.
   */
  readonly recoveryMs: number;
  /** All messages that are in flight arrive within this time. */
  readonly underWayMs: number;
  /** How long leadership must stay stable once the cluster has recovered. */
  readonly steadyMs: number;
  /** Within this time an idle leader must notice that its disk does not respond. */
  readonly stallMs: number;
  /** How much later than its TTL a lease may end. */
  readonly lateLeaseMs: number;
  /**
   * The checker assumes an outage after this long with neither an applied log entry nor an idle leader (see
   * `leaderRests`). The time allows for slow disks and links.
   */
  readonly silentMs: number;
  /** A request at a member of a working quorum succeeds within this time. */
  readonly requestMs: number;
  /** Members notice a cut link, and close it, within this time. */
  readonly noticeMs: number;
  /** The large writes that build a backlog for a stopped follower must finish within this time. */
  readonly backlogMs: number;
  /** A member that missed a backlog restarts, catches up and serves within this time. */
  readonly catchUpMs: number;
}

/** Each bound is a constant plus a number of steps. A step is one round trip and one sync in the latency profile. */
export function boundsFor({ stepMs, latencyProfile }: Pick<Plan, "stepMs" | "latencyProfile">): Bounds {
  const transferMs = slowestStepMs(latencyProfile, BACKLOG_BYTES) - slowestStepMs(latencyProfile, 0);
  return {
    recoveryMs: 15_000 + 50 * stepMs,
    underWayMs: 1_000 + stepMs,
    steadyMs: 3_000 + 5 * stepMs,
    stallMs: PROBE_MS + 2_250 + 10 * stepMs,
    lateLeaseMs: 1_000 + 10 * stepMs,
    silentMs: 1_500 + 10 * stepMs,
    requestMs: 1_000 + 10 * stepMs,
    noticeMs: 2_500,
    backlogMs: 5_000 + 100 * stepMs + 2 * transferMs,
    catchUpMs: 3_000 + 40 * stepMs + 2 * transferMs,
  };
}
