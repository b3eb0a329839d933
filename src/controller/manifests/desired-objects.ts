import type { KubernetesObject } from "@kubernetes/client-node";
import type { PaxosCluster } from "../resource/paxos-cluster.ts";
import { archiver } from "./archiver.ts";
import { withFingerprint } from "./fingerprint.ts";
import { backupNetworkPolicy, networkPolicy } from "./network-policy.ts";
import { podDisruptionBudget } from "./pod-disruption-budget.ts";
import { backupServiceAccount, serviceAccount } from "./service-account.ts";
import { clientService, leaderService, membersService } from "./services.ts";
import { type Given, statefulSet } from "./stateful-set.ts";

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
