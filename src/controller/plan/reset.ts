import { NO_MEMBER_ID } from "../../paxos/ids.ts";
import { hasLiveQuorum, learnersOf, podOrdinalOf, votersOf } from "./configured-members.ts";
import type { ConfiguredMember, ObservedConfiguration, ObservedMember } from "./observed.ts";
import { configuredAt, isForeign, type ClusterState } from "./cluster-state.ts";
import { act, type Step, wait } from "./step.ts";
import { keepsFork } from "./forks.ts";

/**
 * Resets members that will never vote again: they delete their data and come back as new members. These are removed
 * members, such as the one on the old volume of a reused ordinal, and members whose data is corrupt or copied.
 *
 * The data of a fenced member may be the last copy of a write. So a voter is reset only while the others have a live
 * majority without it, and while no other member is being replaced.
 */
export function planReset(clusterState: ClusterState): Step | null {
  const { stable } = clusterState;
  if (stable === null) return null;
  const [member] = candidates(clusterState).filter((candidate) => willNeverVote(stable, candidate));
  if (member === undefined) return null;
  if (!votersOf(stable).some((voter) => mayBe(member, voter))) return reset(member, "it was removed from the cluster");
  const others = votersOf(stable).map((voter) =>
    mayBe(member, voter) ? { ...voter, live: false, leader: false } : voter,
  );
  if (!hasLiveQuorum(others))
    return wait(`${member.name} is fenced. It is replaced once the other members have a live majority.`);
  if (replacementInProgress(clusterState, stable, member))
    return wait(`${member.name} is fenced. It is replaced once the current replacement is done.`);
  return reset(member, member.fence?.reason ?? "it is fenced");
}

/**
 * Resets a member that is missing from the configuration but does not report itself as removed. Either it has not heard
 * of its removal yet, or it was removed before it had joined completely. In any other case, the member refuses the
 * reset. This step comes last, so that such a refusal blocks no other step.
 */
export function resetUnlisted(clusterState: ClusterState): Step | null {
  const { stable } = clusterState;
  if (stable === null) return null;
  const unlisted = candidates(clusterState).find(
    (member) =>
      member.fence === null &&
      (member.cluster !== null || stable.removed.includes(member.id)) &&
      stable.members.every(({ id }) => id !== member.id),
  );
  return unlisted === undefined ? null : reset(unlisted, "it is no longer a member of the cluster");
}

function candidates(clusterState: ClusterState): readonly ObservedMember[] {
  const { members, desired } = clusterState;
  return [...members.values()]
    .filter(
      (member) =>
        member.ordinal < desired && !isForeign(clusterState, member) && !keepsFork(clusterState, member.ordinal),
    )
    .sort((one, other) => one.ordinal - other.ordinal);
}

function willNeverVote({ members }: ObservedConfiguration, { id: memberId, role, fence }: ObservedMember): boolean {
  if (fence !== null) return fence.kind === "corrupt" || fence.kind === "copied";
  return role === "removed" && members.every(({ id }) => id !== memberId);
}

/** Whether a process may be this voter. Falls back to the name if a corrupt identity file has lost the member id. */
function mayBe({ id, name }: ObservedMember, voter: ConfiguredMember): boolean {
  return id === NO_MEMBER_ID ? name === voter.name : id === voter.id;
}

/** Whether the new member in another pod is about to take the place of that pod's voter. */
function replacementInProgress(
  clusterState: ClusterState,
  configuration: ObservedConfiguration,
  { ordinal }: ObservedMember,
): boolean {
  return learnersOf(configuration).some((learner) => {
    const other = podOrdinalOf(clusterState.name, learner);
    return (
      other !== null &&
      other !== ordinal &&
      configuredAt(clusterState, configuration, other).some(({ role }) => role === "voter")
    );
  });
}

function reset({ ordinal, podUid, id: memberId, name }: ObservedMember, why: string): Step {
  return act(
    [{ type: "resetMember", ordinal, podUid, memberId }],
    `Resetting ${name}, which comes back as a new, empty member. Reason: ${why}${/[.!?]$/.test(why) ? "" : "."}`,
  );
}
