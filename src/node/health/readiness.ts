import type { Readiness } from "../../api/service.ts";
import type { CoreStatus } from "../../paxos/core.ts";
import type { Slot } from "../../paxos/ids.ts";

/** The same limit as for promoting a learner (rule 17, learner first). */
const MAX_LAG_SLOTS = 1_000;

/**
 * Whether a working member should receive client requests: it is a voter in contact with a quorum or with its leader,
 * and not far behind.
 *
 * Only readiness requires a quorum. Liveness does not, because a restart would not bring the quorum back.
 */
export function judgeReadiness(core: CoreStatus, applied: Slot): Readiness {
  const reason = unreadyReason(core, applied);
  return { ready: reason === null, live: true, reason: reason ?? "ok" };
}

function unreadyReason(
  { role, leader, ready, inContact, knownChosenThrough }: CoreStatus,
  applied: Slot,
): string | null {
  if (role === "learner") return "a learner does not vote";
  if (leader === null) return "no leader is known";
  if (!inContact) return role === "leader" ? "no contact with a quorum" : "no contact with the leader";
  if (role === "leader" && !ready) return "the new leader is not ready to serve yet";
  const behind = knownChosenThrough - applied;
  return behind > MAX_LAG_SLOTS ? `${behind} slots behind` : null;
}
