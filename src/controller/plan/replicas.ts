import { MAX_MEMBERS } from "../../base/limits.ts";
import { podOrdinalOf } from "./configured-members.ts";
import { podsWithDeletedClaims } from "./deleted-claims.ts";
import { isInitialMember, ordinalsBelow, type ClusterState } from "./cluster-state.ts";

/** The number of pods for the StatefulSet. It does not go down while the deletion of a pod could lose a volume. */
export function statefulSetReplicas(clusterState: ClusterState): number {
  const { desired, observed } = clusterState;
  const wanted = desired === 0 ? 0 : neededReplicas(clusterState);
  if (podsWithDeletedClaims(clusterState).length === 0) return wanted;
  const kept = observed.pods.filter(({ terminating }) => !terminating).map(({ ordinal }) => ordinal + 1);
  return Math.max(wanted, observed.statefulSet?.replicas ?? 0, ...kept);
}

/**
 * Enough pods for the desired size and for every configured member (rule 16a, change done). It goes down only when a
 * leader reports a configuration without pending changes.
 */
function neededReplicas(clusterState: ClusterState): number {
  const {
    observed: { statefulSet },
    desired,
    configuration,
    stable,
    name,
    clusterId,
  } = clusterState;
  const ordinals = configuration?.members.map((member) => podOrdinalOf(name, member) ?? -1) ?? [];
  const needed = Math.max(desired, ...ordinals.map((ordinal) => ordinal + 1));
  if (stable !== null) return needed;
  const present = clusterId === null ? 0 : Math.min(statefulSet?.replicas ?? 0, MAX_MEMBERS);
  return Math.max(needed, present, needsAllVolumes(clusterState) ? claimedOrdinals(clusterState) : 0);
}

/**
 * Whether a pod must start on every volume, because only the volumes record who the members are. This is the case
 * before bootstrap, after a stop, when the StatefulSet is recreated on retained volumes, and when every responding
 * member has lost its data.
 */
function needsAllVolumes(clusterState: ClusterState): boolean {
  const {
    observed: { statefulSet },
    desired,
    configuration,
    members,
    clusterId,
  } = clusterState;
  if (clusterId === null) return true;
  if (configuration !== null) return false;
  if (statefulSet === null || statefulSet.replicas === 0) return true;
  return ordinalsBelow(Math.max(desired, statefulSet.replicas)).every((ordinal) => {
    const member = members.get(ordinal);
    return member !== undefined && member.cluster === null && !isInitialMember(clusterState, member.id);
  });
}

/** The highest ordinal that has a volume, plus one. Claims beyond the maximum cluster size are ignored. */
export function claimedOrdinals({ observed: { claims } }: ClusterState): number {
  return Math.max(0, ...claims.map(({ ordinal }) => ordinal + 1).filter((count) => count <= MAX_MEMBERS));
}
