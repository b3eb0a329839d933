import { claimName } from "../resource/names.ts";
import type { ObservedPod } from "./observed.ts";
import type { ClusterState } from "./cluster-state.ts";
import { type Problem, nameList } from "./step.ts";

/**
 * The pods whose claims somebody has deleted. Kubernetes keeps such a volume only for as long as its pod exists. While
 * there is one, the controller deletes no pod and removes none from the StatefulSet.
 */
export function podsWithDeletedClaims({ observed: { claims, pods } }: ClusterState): readonly ObservedPod[] {
  return pods.filter(
    ({ ordinal, node, terminating }) =>
      node !== null && !terminating && claims.some((claim) => claim.ordinal === ordinal && claim.terminating),
  );
}

export function deletedClaimsInUse(clusterState: ClusterState): Problem | null {
  const { name, desired } = clusterState;
  const pods = podsWithDeletedClaims(clusterState);
  if (pods.length === 0) return null;
  const grow = desired < 3 ? "Set spec.replicas to at least 3. " : "";
  return {
    reason: "VolumesBeingDeleted",
    stalls: true,
    message:
      `Somebody deleted the claims ${pods.map(({ ordinal }) => claimName(name, ordinal)).join(", ")}. Each volume is ` +
      `lost when its pod is deleted, so the controller deletes no pod. Save a backup now. ${grow}Then delete these pods ` +
      `one at a time, each only while the pods of all other members are ready: ${nameList(pods)}. ` +
      "Each pod gets a new volume and copies the data.",
  };
}

/**
 * Advice for deleted claims that are still terminating after their member's pod is gone, which blocks the StatefulSet.
 * Null if there are none.
 */
export function heldClaims({ observed: { claims, cluster }, pods, desired }: ClusterState): string | null {
  const names = claims
    .filter(({ ordinal, terminating }) => terminating && ordinal < desired && !pods.has(ordinal))
    .map(({ name }) => name);
  if (names.length === 0) return null;
  return (
    "A deleted claim stays while any pod uses it, even a finished one. Delete the pods that " +
    `"kubectl describe pvc -n ${cluster.metadata.namespace} ${names.join(" ")}" lists under "Used By".`
  );
}
