import type { V1ServiceAccount } from "@kubernetes/client-node";
import { namesOf } from "../resource/names.ts";
import type { PaxosCluster } from "../resource/paxos-cluster.ts";
import { ownedMetadata } from "./owner.ts";

/** The members' service account. It has no permissions, because members never talk to the API server. */
export function serviceAccount(cluster: PaxosCluster): V1ServiceAccount {
  return {
    apiVersion: "v1",
    kind: "ServiceAccount",
    metadata: ownedMetadata(cluster, namesOf(cluster.metadata.name).serviceAccount),
    automountServiceAccountToken: false,
  };
}

/**
 * Backup pods have their own service account, so members never get access to a bucket. Null if the cluster has no
 * backup or restore pods.
 */
export function backupServiceAccount(cluster: PaxosCluster): V1ServiceAccount | null {
  const { metadata, spec } = cluster;
  if (spec.backup === undefined && spec.restoreFrom === undefined) return null;
  return { ...serviceAccount(cluster), metadata: ownedMetadata(cluster, namesOf(metadata.name).backupServiceAccount) };
}
