import { MAX_MEMBERS } from "../../base/limits.ts";
import { memberAddress, podName } from "../resource/names.ts";
import { isLive, learnersOf, votersOf } from "./configured-members.ts";
import type { ConfiguredMember, ObservedConfiguration, ObservedMember } from "./observed.ts";
import { configuredAt, isInitialMember, type Situation } from "./situation.ts";
import { act, type Step, wait } from "./step.ts";

/**
 * The next step toward making the member in a pod a voter. It joins as a learner and is promoted once it has caught up
 * (rule 17, learner first). With `replaced`, it takes that voter's place. Null if there is nothing to do for it now.
 */
export function joinStep(
  situation: Situation,
  stable: ObservedConfiguration,
  ordinal: number,
  replaced: ConfiguredMember | null,
): Step | null {
  const member = situation.members.get(ordinal);
  const learner = configuredAt(situation, stable, ordinal).find(({ role }) => role === "learner");
  if (learner !== undefined)
    return learner.id === member?.id && member.cluster !== null ? promoteStep(stable, learner, replaced) : null;
  if (member === undefined || !canJoin(stable, member)) return null;
  if (learnersOf(stable).length >= MAX_MEMBERS)
    return wait(`${member.name} cannot join yet: the cluster already has ${MAX_MEMBERS} learners, the maximum.`);
  return act([addLearner(situation, stable, member)], `Adding ${member.name} as a learner.`);
}

/** The member belongs to no cluster, and this configuration has never listed it. */
function canJoin({ members, removed }: ObservedConfiguration, member: ObservedMember): boolean {
  return (
    member.cluster === null &&
    member.fence === null &&
    !removed.includes(member.id) &&
    members.every(({ id }) => id !== member.id)
  );
}

function promoteStep(
  stable: ObservedConfiguration,
  learner: ConfiguredMember,
  replaced: ConfiguredMember | null,
): Step {
  if (learner.caughtUp !== true || !isLive(learner))
    return wait(`Waiting for ${learner.name} to catch up with the leader.`);
  // No quorum check is needed: `stable` has a live majority, and adding a live voter preserves that majority.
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
  { observed: { cluster } }: Situation,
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
export function retryInterruptedJoin(situation: Situation): Step | null {
  const { stable, members, desired } = situation;
  if (stable === null) return null;
  const uninformed = [...members.values()].find(
    (member) =>
      member.ordinal < desired &&
      member.cluster === null &&
      member.fence === null &&
      !isInitialMember(situation, member.id) &&
      stable.members.some(({ id }) => id === member.id),
  );
  return uninformed === undefined
    ? null
    : act([addLearner(situation, stable, uninformed)], `Repeating the interrupted join of ${uninformed.name}.`);
}

/**
 * Removes a learner whose pod now runs a different member. The learner can never catch up, and it holds the name that
 * the new member needs.
 */
export function removeStaleLearner(situation: Situation): Step | null {
  const { stable, members, name, clusterId } = situation;
  if (stable === null) return null;
  for (const learner of learnersOf(stable)) {
    const member = [...members.values()].find(({ ordinal }) => podName(name, ordinal) === learner.name);
    if (member === undefined || member.id === learner.id || (member.cluster !== null && member.cluster !== clusterId))
      continue;
    return act(
      [{ type: "removeMember", id: learner.id, name: learner.name, configuration: stable.slot }],
      `Removing the learner ${learner.name} (${learner.id}), because its pod now runs another member.`,
    );
  }
  return null;
}
