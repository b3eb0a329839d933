import type { V1Job, V1PersistentVolumeClaim } from "@kubernetes/client-node";
import { backupLabels, textOf } from "../manifests/labels.ts";
import { belonging } from "../manifests/owner.ts";
import { firstClaim, restoreJob } from "../manifests/restore-job.ts";
import { namesOf } from "../resource/names.ts";
import type { Situation } from "./situation.ts";
import type { Remark } from "./step.ts";

/** The objects that stand in for the StatefulSet until the backup is restored. */
export interface RestorePlan {
  readonly job: V1Job;
  /** The volume to which the job restores it. */
  readonly claim: V1PersistentVolumeClaim;
  readonly progress: Remark;
  readonly problems: readonly Remark[];
}

/**
 * Restores the backup of `spec.restoreFrom` to the volume of the first member, before there is a StatefulSet. The
 * member then is a cluster of its own, and the others join it. Null if the cluster has started before, or the backup is
 * restored.
 */
export function planRestore({ observed, clusterId, name }: Situation): RestorePlan | null {
  const { cluster, objects, statefulSet, assignsUsers } = observed;
  const { restoreFrom } = cluster.spec;
  if (restoreFrom === undefined || clusterId !== null || statefulSet !== null) return null;
  const live = objects.get(`Job/${namesOf(name).restoreJob}`) as V1Job | undefined;
  const status = live !== undefined && belonging(cluster, live) === "ours" ? live.status : undefined;
  if ((status?.succeeded ?? 0) > 0) return null;
  const failed = status?.conditions?.some((condition) => condition.type === "Failed" && condition.status === "True");
  return {
    job: restoreJob(cluster, restoreFrom, assignsUsers),
    claim: firstClaim(cluster),
    progress: { reason: "Restoring", message: "Restoring the backup to the volume of the first member." },
    problems: failed === true ? [failure(cluster.metadata.namespace, name)] : [],
  };
}

function failure(namespace: string, name: string): Remark {
  return {
    reason: "RestoreFailed",
    message:
      `The backup in spec.restoreFrom could not be restored, so the cluster does not start. ` +
      `\`kubectl logs -n ${namespace} -l ${textOf(backupLabels(name))}\` says why. Correct spec.restoreFrom, or delete ` +
      `the job ${namesOf(name).restoreJob} to try again.`,
  };
}
