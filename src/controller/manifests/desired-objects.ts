import type { KubernetesObject, V1ServiceAccount, V1PodDisruptionBudget } from "@kubernetes/client-node";
import type { PaxosCluster } from "../resource/paxos-cluster.ts";
import { archiver } from "./archiver.ts";
import { withFingerprint } from "./fingerprint.ts";
import { backupNetworkPolicy, networkPolicy } from "./network-policy.ts";
import { clientService, leaderService, membersService } from "./services.ts";
import { type Given, statefulSet } from "./stateful-set.ts";
import { namesOf } from "../resource/names.ts";
import { ownedMetadata } from "./owner.ts";
import { majorityOf } from "../../paxos/configuration.ts";
import { memberLabels } from "./labels.ts";

/**
 * The objects to apply for a cluster. The StatefulSet comes last, because its pods use the others. `replicas` is the
 * size of the StatefulSet, at least the number of voters.
 *
 * Each object carries a fingerprint of its desired state as an annotation. Without it, removing a field from the
 * desired state would go unnoticed: the live object would still contain everything that is desired.
 */
export function desiredObjects(
  cluster: PaxosCluster,
  replicas: number,
  given: Given = {},
): readonly KubernetesObject[] {
  return [
    serviceAccount(cluster),
    backupServiceAccount(cluster),
    membersService(cluster),
    clientService(cluster),
    leaderService(cluster),
    networkPolicy(cluster, given.installation),
    backupNetworkPolicy(cluster),
    podDisruptionBudget(cluster, replicas),
    archiver(cluster, given),
    statefulSet(cluster, replicas, given),
  ]
    .filter((object) => object !== null)
    .map(withFingerprint);
}

/** Identifies an object within its cluster. */
export function objectKey({ kind, metadata }: KubernetesObject): string {
  return `${kind}/${metadata?.name}`;
}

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
function backupServiceAccount(cluster: PaxosCluster): V1ServiceAccount | null {
  const { metadata, spec } = cluster;
  if (spec.backup === undefined && spec.restoreFrom === undefined) return null;
  return { ...serviceAccount(cluster), metadata: ownedMetadata(cluster, namesOf(metadata.name).backupServiceAccount) };
}

/**
 * Keeps a node drain from evicting a majority. Null for one or two members: they cannot spare any, and a budget of zero
 * would block every drain forever. `members` is the number of pods in the StatefulSet. It is never below the number of
 * voters, so a cluster that scales down keeps its larger budget until the members have left.
 *
 * Unready pods may always be evicted. They are not part of a working majority, and if the majority is lost, a drain
 * would otherwise never finish.
 */
export function podDisruptionBudget(cluster: PaxosCluster, members: number): V1PodDisruptionBudget | null {
  const { metadata } = cluster;
  const spare = members - majorityOf(members);
  if (spare < 1) return null;
  return {
    apiVersion: "policy/v1",
    kind: "PodDisruptionBudget",
    metadata: ownedMetadata(cluster, namesOf(metadata.name).podDisruptionBudget),
    spec: {
      maxUnavailable: spare,
      selector: { matchLabels: memberLabels(metadata.name) },
      unhealthyPodEvictionPolicy: "AlwaysAllow",
    },
  };
}
