import { byOrdinal, type Situation } from "./situation.ts";
import { act, type Step } from "./step.ts";

/**
 * Replaces an outdated pod that is not running, with or without a quorum. Replacing it does no harm, and the new
 * revision may fix it. This is how a cluster recovers from a broken image once a working one is set.
 */
export function replaceOutdatedPod({ observed: { statefulSet, pods } }: Situation): Step | null {
  if (statefulSet === null || !statefulSet.specObserved) return null;
  const dead = byOrdinal(pods).find(
    (pod) =>
      !pod.running &&
      !pod.terminating &&
      pod.ordinal < statefulSet.replicas &&
      pod.revision !== statefulSet.updateRevision,
  );
  if (dead === undefined) return null;
  const { name, uid, waiting } = dead;
  return act(
    [{ type: "deletePod", name, uid }],
    "RollingUpdate",
    `Replacing the outdated pod ${name}, which is not running (${waiting ?? "not started"}).`,
  );
}
