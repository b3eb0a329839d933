import type { V1Job, V1PersistentVolumeClaim } from "@kubernetes/client-node";
import { backupLabels, textOf } from "../manifests/labels.ts";
import { belonging } from "../manifests/owner.ts";
import { firstClaim, restoreJob } from "../manifests/restore-job.ts";
import { namesOf } from "../resource/names.ts";
import type { AccessRuleSpec } from "../resource/paxos-cluster.ts";
import { equalJson } from "./equal-json.ts";
import type { Observed } from "./observed.ts";
import type { Situation } from "./situation.ts";
import type { Reason } from "./step.ts";

const RULES_LOST: Reason = {
  reason: "RestoreFailed",
  message:
    "The backup is restored, but the controller cannot read its access rules from the job's pod. " +
    "Set spec.security.access to start the cluster.",
};

/** The objects that stand in for the StatefulSet until the backup is restored. */
export interface RestorePlan {
  readonly job: V1Job;
  /** The volume that the job restores the backup to. */
  readonly claim: V1PersistentVolumeClaim;
  readonly progress: Reason;
  readonly problems: readonly Reason[];
}

/**
 * Restores the backup in `spec.restoreFrom` to the volume of the first member, before there is a StatefulSet. The
 * member then forms a single-member cluster, and the others join it. Null if the cluster has started before, or the
 * backup has already been restored.
 */
export function planRestore({ observed, clusterId, name }: Situation): RestorePlan | null {
  const { cluster, objects, statefulSet, assignsUsers } = observed;
  const { restoreFrom } = cluster.spec;
  if (restoreFrom === undefined || clusterId !== null || statefulSet !== null) return null;
  const live = objects.get(`Job/${namesOf(name).restoreJob}`) as V1Job | undefined;
  const status = live !== undefined && belonging(cluster, live) === "ours" ? live.status : undefined;
  if ((status?.succeeded ?? 0) > 0 && rulesInPlace(observed)) return null;
  const failed = status?.conditions?.some((condition) => condition.type === "Failed" && condition.status === "True");
  return {
    job: restoreJob(cluster, restoreFrom, assignsUsers),
    claim: firstClaim(cluster),
    progress: { reason: "Restoring", message: "Restoring the backup to the volume of the first member." },
    problems: failed === true ? [failure(cluster.metadata.namespace, name)] : rulesLost(observed) ? [RULES_LOST] : [],
  };
}

/** The value for `status.restoredAccess`. The status keeps the rules after the job is gone. */
export function restoredAccess({ backupRules, cluster }: Observed): readonly AccessRuleSpec[] | undefined {
  if (backupRules === undefined || backupRules === "unreadable") return cluster.status?.restoredAccess;
  return backupRules === "none" ? undefined : backupRules;
}

/**
 * No member may start before the status and the Secret have the backup's rules. The default rules may be more
 * permissive.
 */
function rulesInPlace(observed: Observed): boolean {
  const { backupRules, cluster, credentials } = observed;
  if (backupRules === undefined) return true;
  const recorded = equalJson(restoredAccess(observed), cluster.status?.restoredAccess);
  return recorded && !rulesLost(observed) && credentials.outdated.length === 0;
}

function rulesLost({ backupRules, cluster }: Observed): boolean {
  return backupRules === "unreadable" && cluster.status?.restoredAccess === undefined;
}

function failure(namespace: string, name: string): Reason {
  return {
    reason: "RestoreFailed",
    message:
      `The backup in spec.restoreFrom could not be restored, so the cluster does not start. ` +
      `\`kubectl logs -n ${namespace} -l ${textOf(backupLabels(name))}\` says why. Correct spec.restoreFrom, or delete ` +
      `the job ${namesOf(name).restoreJob} to try again.`,
  };
}
