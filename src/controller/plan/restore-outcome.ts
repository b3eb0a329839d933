// Reports how the cluster was created, and the effect of `spec.restoreFrom`.
import { pointFlags, SOURCE_ANNOTATION, sourceText } from "../manifests/restore-job.ts";
import type { PaxosClusterStatus } from "../resource/paxos-cluster.ts";
import { restoreCommand } from "./disaster-commands.ts";
import { finishedRestore } from "./restore.ts";
import type { ClusterState } from "./cluster-state.ts";
import type { Reason, Verdict } from "./step.ts";
import { writtenRecovery } from "../resource/recovery.ts";

/** The value for `status.origin`: how the cluster was created. Keeps the last value while no member answers. */
export function originOf({ members, clusterId, observed }: ClusterState): PaxosClusterStatus["origin"] {
  const { origin } = [...members.values()].find(({ cluster }) => cluster !== null && cluster === clusterId) ?? {};
  const { status } = observed.cluster;
  if (origin === undefined) return (status?.clusterId ?? clusterId) === clusterId ? status?.origin : undefined;
  const { how, at, revision, ancestors } = origin;
  return { how, at, revision, ...(ancestors[0] && { cluster: ancestors[0].cluster }) };
}

/** The value for `status.restoredFrom`: which backup was restored. It is kept after the restore job is deleted. */
export function restoredFrom({ observed }: ClusterState): string | undefined {
  const { cluster } = observed;
  return (
    writtenRecovery(cluster)?.restoreFrom ??
    cluster.status?.restoredFrom ??
    finishedRestore(observed)?.metadata?.annotations?.[SOURCE_ANNOTATION]
  );
}

/** The condition Restored. Null without `spec.restoreFrom`. */
export function restoredOf(clusterState: ClusterState): Verdict | null {
  const { observed, clusterId } = clusterState;
  const { cluster } = observed;
  const { restoreFrom } = cluster.spec;
  if (restoreFrom === undefined) return null;
  const origin = originOf(clusterState);
  const done = restoredFrom(clusterState);
  const hasPoint = pointFlags(restoreFrom).length > 0;
  // A restore still counts as done if the user has since removed its revision, time or path from `spec.restoreFrom`.
  const isDone =
    hasPoint || restoreFrom.path !== undefined ? done === sourceText(cluster, restoreFrom) : done !== undefined;
  if (clusterId !== null && !isDone) {
    const message =
      `spec.restoreFrom was not restored, because the claims belong to the cluster ${clusterId}. ` +
      `To replace that cluster, run ${restoreCommand(cluster, "restoreFrom")}.`;
    return restoreFrom.allowEmpty === true && !hasPoint
      ? { status: "False", reason: "AsExpected", message }
      : { status: "False", reason: "RestoreSkipped", message: `${message} To keep it, remove spec.restoreFrom.` };
  }
  if (origin === undefined)
    return { status: "Unknown", reason: "InProgress", message: "The cluster has not started yet." };
  if (origin.how === "bootstrapped")
    return { status: "False", reason: "AsExpected", message: "The archive was empty, so the cluster began empty." };
  const source = origin.cluster === undefined ? "an etcd snapshot" : `the cluster ${origin.cluster}`;
  const advice = hasPoint
    ? " Any later writes were left out. Now remove revision, time and cluster from spec.restoreFrom."
    : "";
  return {
    status: "True",
    reason: "AsExpected",
    message: `The cluster began from revision ${origin.revision} of ${source}.${advice}`,
  };
}

/** Reports that `spec.restoreFrom` was ignored, so that nobody mistakes the running cluster for the restored one. */
export function skippedRestore(clusterState: ClusterState): Reason | null {
  const verdict = restoredOf(clusterState);
  return verdict?.reason === "RestoreSkipped" ? verdict : null;
}
