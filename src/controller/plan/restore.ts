import type { V1Job, V1PersistentVolumeClaim } from "@kubernetes/client-node";
import { controllerOf } from "../manifests/owner.ts";
import { firstClaim, restoreJob } from "../manifests/restore-job.ts";
import { namesOf } from "../resource/names.ts";
import type { AccessRuleSpec } from "../resource/paxos-cluster.ts";
import { restoreCommand } from "./disaster-commands.ts";
import { equalJson } from "./equal-json.ts";
import type { Observed } from "./observed.ts";
import type { ClusterState } from "./cluster-state.ts";
import type { Problem, Reason } from "./step.ts";
import { withVolumeCure } from "./volume-advice.ts";
import { recovering } from "./recovery.ts";
import { writtenRecovery } from "../resource/recovery.ts";

/** The errors of a restore that no retry cures, in contrast to an unreachable bucket or a pod without a node. */
const FINAL_ERROR = /^SYNOD_ERR_(ALREADY_BOOTSTRAPPED|BAD_BACKUP|BAD_REQUEST|NO_RESTORE_POINT|VERSION):/;

const RULES_LOST: Problem = {
  stalls: true,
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
  readonly problems: readonly Problem[];
}

/**
 * Restores the backup in `spec.restoreFrom` to the volume of the first member, before there is a StatefulSet. The
 * member then forms a single-member cluster, and the others join it. Null if the cluster has started before, or the
 * backup has already been restored.
 */
export function planRestore({ observed, clusterId }: ClusterState): RestorePlan | null {
  const { cluster, claims, statefulSet, assignsUsers } = observed;
  const { restoreFrom } = cluster.spec;
  if (restoreFrom === undefined || clusterId !== null || statefulSet !== null || recovering(observed) !== null)
    return null;
  if (finishedRestore(observed) !== undefined && rulesInPlace(observed)) return null;
  // Do not restore if other members have volumes: they could form a quorum and serve beside the restored member.
  if (finishedRestore(observed) === undefined && claims.some(({ ordinal, terminating }) => ordinal > 0 && !terminating))
    return null;
  return {
    job: restoreJob(cluster, restoreFrom, assignsUsers),
    claim: firstClaim(cluster),
    progress: { reason: "InProgress", message: "Restoring the backup to the volume of the first member." },
    problems: rulesLost(observed) ? [RULES_LOST] : failures(observed),
  };
}

/** This PaxosCluster's restore job. One left by an earlier PaxosCluster says nothing about the present volume. */
function jobOf({ cluster, objects }: Observed): V1Job | undefined {
  const live = objects.get(`Job/${namesOf(cluster.metadata.name).restoreJob}`);
  return controllerOf(live)?.uid === cluster.metadata.uid ? live : undefined;
}

/** The restore job, if it has succeeded. */
export function finishedRestore(observed: Observed): V1Job | undefined {
  const job = jobOf(observed);
  return (job?.status?.succeeded ?? 0) > 0 ? job : undefined;
}

/**
 * Whether to keep the finished restore job. It is the only record of the restore until the status has the cluster id.
 * It must not stay longer, because even its finished pod holds a deleted claim, and the StatefulSet creates no pod
 * while that claim exists.
 */
export function needsFinishedJob(observed: Observed): boolean {
  const { cluster, claims } = observed;
  const isInTheWay = claims.some(({ ordinal, terminating }) => ordinal === 0 && terminating);
  return finishedRestore(observed) !== undefined && cluster.status?.clusterId === undefined && !isInTheWay;
}

/** The value for `status.restoredAccess`. The status keeps the rules after the job is gone. */
export function restoredAccess({ backupRules, cluster }: Observed): readonly AccessRuleSpec[] | undefined {
  if (backupRules === undefined || backupRules === "unreadable")
    return cluster.status?.restoredAccess ?? writtenRecovery(cluster)?.rules;
  return backupRules === "none" ? undefined : backupRules;
}

/**
 * Whether the status and the members' Secret have the restored backup's access rules. No member may start earlier,
 * because the default rules may be more permissive.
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

function failures(observed: Observed): readonly Problem[] {
  const { cluster, backupFaults } = observed;
  const { status, metadata } = jobOf(observed) ?? {};
  const gaveUp = status?.conditions?.some((condition) => condition.type === "Failed" && condition.status === "True");
  const fault = gaveUp === true ? "The job has given up." : backupFaults?.restore;
  if (fault === undefined) return [];
  const retry = `"kubectl delete job -n ${cluster.metadata.namespace} ${metadata?.name}" tries again at once.`;
  const next = fault.startsWith("SYNOD_ERR_ALREADY_BOOTSTRAPPED")
    ? `To restore spec.restoreFrom anyway, run ${restoreCommand(cluster, "restoreFrom")}.`
    : `The restore is repeated until it works. ${retry}`;
  // Rewrite CLI options in the restore job's error as spec fields: `--revision` becomes `spec.restoreFrom.revision`.
  const cause = fault.replaceAll(/--(cluster|revision)\b/g, "spec.restoreFrom.$1");
  const message = `spec.restoreFrom is not restored, so the cluster does not start. ${withVolumeCure(cause, cluster, cluster.spec.restoreFrom)} ${next}`;
  return [{ reason: "RestoreFailed", message, stalls: FINAL_ERROR.test(fault) }];
}
