import type { ObservedPod } from "./observed.ts";
import { byOrdinal, type ClusterState } from "./cluster-state.ts";
import { act, type Step } from "./step.ts";

/**
 * The minimum age of a pod before it is replaced to remount its volume, so that a lasting failure shows in the
 * conditions.
 */
const REMOUNT_MS = 300_000;

/**
 * Replaces an outdated pod that is not running, with or without a quorum. Replacing it does no harm, and the new
 * revision may fix it. This is how a cluster recovers from a broken image once a working one is set.
 */
export function replaceOutdatedPod({ observed: { statefulSet, pods } }: ClusterState): Step | null {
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
    `Replacing the outdated pod ${name}, which is not running (${waiting ?? "not started"}).`,
  );
}

/**
 * Replaces a pod whose member cannot start on its volume. After an I/O error, a file system may refuse writes until it
 * is mounted again. The kubelet does that for a new pod, but not for a new container.
 */
export function remountVolume({ observed: { pods, nowMs } }: ClusterState): Step | null {
  const failed = byOrdinal(pods)
    .filter(({ running, terminating, createdMs }) => !running && !terminating && nowMs - createdMs >= REMOUNT_MS)
    .find(needsRemount);
  if (failed === undefined) return null;
  const { name, uid, explanation } = failed;
  const message = `Replacing the pod ${name}, so that its volume is mounted again. ${explanation}`;
  return act([{ type: "deletePod", name, uid }], message);
}

/** Whether the pod's member has exited because its file system refuses writes. */
export function needsRemount({ explanation }: ObservedPod): boolean {
  return /^SYNOD_ERR_DISK: (EROFS|EIO)/.test(explanation ?? "");
}
