import { byOrdinal, type Situation } from "./situation.ts";
import { act, type Step, wait } from "./step.ts";

/**
 * Minimum time between restarts of one pod, and the time a restarted pod gets to recover before another one is
 * restarted.
 */
const RESTART_MS = 60_000;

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

/**
 * Restarts a member that fenced itself because its disk failed. Only a new process, which reads all data again, can
 * tell whether the disk works now (rule 15, full disk). One member at a time, and each at most once a minute.
 */
export function restartFenced(situation: Situation): Step | null {
  const {
    observed: { nowMs },
    members,
    pods,
  } = situation;
  const fenced = byOrdinal([...pods.values()]).filter(({ ordinal }) => members.get(ordinal)?.fence?.kind === "disk");
  if (fenced.length === 0) return null;
  const restarting = [...pods.values()].some(
    (pod) => pod.terminating || (!members.has(pod.ordinal) && nowMs - pod.createdMs < RESTART_MS),
  );
  const next = fenced.find(({ createdMs }) => nowMs - createdMs >= RESTART_MS);
  if (restarting || next === undefined)
    return wait(
      "RestartingMember",
      `Waiting to restart ${fenced.map(({ name }) => name).join(", ")} after a disk failure: one pod at a time, each at most once a minute.`,
    );
  const { name, uid, ordinal } = next;
  return act(
    [{ type: "deletePod", name, uid }],
    "RestartingMember",
    `Restarting ${name} after a disk failure: ${members.get(ordinal)?.fence?.reason ?? "no details are known."}`,
  );
}
