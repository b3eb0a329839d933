import { isLive, podOrdinalOf, votersOf } from "./configured-members.ts";
import { joinStep } from "./joining.ts";
import type { ConfiguredMember, ObservedConfiguration } from "./observed.ts";
import { configuredAt, isForeign, type ClusterState } from "./cluster-state.ts";
import { type Step, wait } from "./step.ts";

interface LostVoter {
  readonly ordinal: number;
  readonly voter: ConfiguredMember;
  /** Whether the new member in the voter's pod has already joined as a learner. */
  readonly joining: boolean;
}

/**
 * When a voter has lost its volume, replaces it with the new member in its pod. The swap is one membership change, so a
 * majority is never harder to reach than before. Only one replacement runs at a time, and one in progress takes
 * priority.
 */
export function planReplacement(clusterState: ClusterState): Step | null {
  const { stable } = clusterState;
  if (stable === null) return null;
  const [lost] = lostVoters(clusterState, stable).sort(
    (one, other) => Number(other.joining) - Number(one.joining) || one.ordinal - other.ordinal,
  );
  if (lost === undefined) return null;
  const { voter, ordinal } = lost;
  if (isLive(voter))
    return wait(
      `The pod of ${voter.name} has a new volume, but the old process still answers the leader. ` +
        "The member is replaced once that process has ended.",
    );
  return joinStep(clusterState, stable, ordinal, voter);
}

/** Voters whose pod now runs a different member, which is a learner of this cluster or belongs to no cluster yet. */
function lostVoters(clusterState: ClusterState, stable: ObservedConfiguration): LostVoter[] {
  const { name, desired, members } = clusterState;
  return votersOf(stable).flatMap((voter) => {
    const ordinal = podOrdinalOf(name, voter);
    const successor = ordinal === null ? undefined : members.get(ordinal);
    if (ordinal === null || ordinal >= desired || successor === undefined) return [];
    if (successor.id === voter.id || isForeign(clusterState, successor)) return [];
    const joining = configuredAt(clusterState, stable, ordinal).some(({ id }) => id === successor.id);
    return [{ ordinal, voter, joining }];
  });
}
