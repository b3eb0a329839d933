import { MAX_MEMBERS } from "../../base/limits.ts";
import { memberAddress, podName } from "../resource/names.ts";
import { isLive, learnersOf, votersOf } from "./configured-members.ts";
import type { ConfiguredMember, ObservedConfiguration, ObservedMember } from "./observed.ts";
import { configuredAt, isInitialMember, type ClusterState } from "./cluster-state.ts";
import { act, type Step, wait } from "./step.ts";
import { type JoinStep, nextJoinStep } from "../../engine/membership/learner-promotion.ts";

/**
 * The next step toward making the member in a pod a voter. It joins as a learner and is promoted once it has caught up
 * (rule 17, learner first). With `replaced`, it takes that voter's place. Null if there is nothing to do for it now.
 */
export function joinStep(
  clusterState: ClusterState,
  stable: ObservedConfiguration,
  ordinal: number,
  replaced: ConfiguredMember | null,
): Step | null {
  const member = clusterState.members.get(ordinal);
  if (member === undefined) return null;
  const { type } = stepOf(clusterState, stable, member);
  if (type === "catchUp") return wait(`Waiting for ${member.name} to catch up with the leader.`);
  if (type === "promote") return promoteStep(stable, member, replaced);
  if (type !== "add" || !canJoin(stable, member)) return null;
  if (learnersOf(stable).length >= MAX_MEMBERS)
    return wait(`${member.name} cannot join yet: the cluster already has ${MAX_MEMBERS} learners, the maximum.`);
  return act([addLearner(clusterState, stable, member)], `Adding ${member.name} as a learner.`);
}

function stepOf(clusterState: ClusterState, stable: ObservedConfiguration, member: ObservedMember): JoinStep {
  const { id, ordinal, cluster } = member;
  const address = memberAddress(clusterState.observed.cluster, ordinal);
  return nextJoinStep(
    { id, name: podName(clusterState.name, ordinal), address, bootstrapped: cluster !== null },
    configuredAt(clusterState, stable, ordinal).map((each) => ({ ...each, caughtUp: each.caughtUp && isLive(each) })),
  );
}

/** Whether a member may be added: it is not fenced, not in the configuration, and was never removed from it. */
function canJoin({ members, removed }: ObservedConfiguration, member: ObservedMember): boolean {
  return member.fence === null && !removed.includes(member.id) && members.every(({ id }) => id !== member.id);
}

function promoteStep(stable: ObservedConfiguration, learner: ObservedMember, replaced: ConfiguredMember | null): Step {
  // Check only the number of voters, not the quorum: `stable` has a live majority, which a new live voter preserves.
  if (replaced === null && votersOf(stable).length >= MAX_MEMBERS)
    return wait(`${learner.name} cannot vote yet: the cluster already has ${MAX_MEMBERS} voters, the maximum.`);
  return act(
    [{ type: "promote", id: learner.id, replaces: replaced?.id ?? null, configuration: stable.slot }],
    replaced === null
      ? `Promoting ${learner.name} to voter.`
      : `Promoting the new ${learner.name} to voter in place of the old one.`,
  );
}

function addLearner(
  { observed: { cluster } }: ClusterState,
  { slot }: ObservedConfiguration,
  { ordinal, podUid, id: memberId }: ObservedMember,
) {
  return {
    type: "addLearner",
    ordinal,
    podUid,
    memberId,
    address: memberAddress(cluster, ordinal),
    configuration: slot,
  } as const;
}

/**
 * Repeats an interrupted `addLearner`: the configuration lists the member, but the member never received its bootstrap
 * record.
 */
export function retryInterruptedJoin(clusterState: ClusterState): Step | null {
  const { stable, members, desired } = clusterState;
  if (stable === null) return null;
  const uninformed = [...members.values()].find(
    (member) =>
      member.ordinal < desired &&
      stepOf(clusterState, stable, member).type === "add" &&
      member.fence === null &&
      !isInitialMember(clusterState, member.id) &&
      stable.members.some(({ id }) => id === member.id),
  );
  return uninformed === undefined
    ? null
    : act([addLearner(clusterState, stable, uninformed)], `Repeating the interrupted join of ${uninformed.name}.`);
}

/**
 * Removes a learner whose pod now runs a different member. The learner can never catch up, and it holds the name that
 * the new member needs.
 */
export function removeStaleLearner(clusterState: ClusterState): Step | null {
  const { stable, members } = clusterState;
  if (stable === null) return null;
  for (const member of members.values()) {
    const step = stepOf(clusterState, stable, member);
    if (step.type !== "removeStale" || (member.cluster !== null && member.cluster !== clusterState.clusterId)) continue;
    const name = podName(clusterState.name, member.ordinal);
    return act(
      [{ type: "removeMember", id: step.id, name, configuration: stable.slot }],
      `Removing the learner ${name} (${step.id}), because its pod now runs another member.`,
    );
  }
  return null;
}
