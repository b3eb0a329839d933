import { podName } from "../resource/names.ts";
import { hasLiveQuorum, isLive, learnersOf, podOrdinalOf, votersOf } from "./configured-members.ts";
import { joinStep } from "./joining.ts";
import type { ConfiguredMember } from "./observed.ts";
import { configuredAt, ordinalsBelow, type ClusterState } from "./cluster-state.ts";
import { act, refuse, type Step, wait, nameList } from "./step.ts";
import { keepsFork } from "./forks.ts";

/**
 * Removes members beyond the desired size, one at a time and before their pods (rule 16a, change done): dead ones
 * first, then from the highest ordinal down.
 *
 * Refused while the members that would stay have no live majority. Checking that once is enough. Removing a dead voter
 * never makes a majority harder to reach, and once the dead ones are gone, every voter that is removed is alive.
 */
export function planScaleDown(clusterState: ClusterState): Step | null {
  const { stable, name, desired } = clusterState;
  if (stable === null) return null;
  const ordinalOf = (member: ConfiguredMember): number => podOrdinalOf(name, member) ?? -1;
  const leaving = (members: readonly ConfiguredMember[]): ConfiguredMember[] =>
    members.filter((member) => ordinalOf(member) >= desired);
  const remove = (member: ConfiguredMember): Step =>
    act(
      [{ type: "removeMember", id: member.id, name: member.name, configuration: stable.slot }],
      `Removing ${member.name} to scale down to ${desired}.`,
    );
  const kept = leaving(stable.members).filter((member) => keepsFork(clusterState, ordinalOf(member)));
  if (kept.length > 0)
    return wait(`Waiting for somebody to clear the alarm about the fork of ${nameList(kept)}.`, null);
  const [learner] = leaving(learnersOf(stable)).sort((one, other) => ordinalOf(other) - ordinalOf(one));
  if (learner !== undefined) return remove(learner);

  // Count a voter whose claim is being deleted as dead. It may still answer, but will not outlive its pod.
  const deleted = new Set(
    clusterState.observed.claims.filter((claim) => claim.terminating).map(({ ordinal }) => ordinal),
  );
  const voters = votersOf(stable).map((voter) =>
    deleted.has(ordinalOf(voter)) ? { ...voter, live: false, leader: false } : voter,
  );
  const going = leaving(voters).sort(
    (one, other) => Number(isLive(one)) - Number(isLive(other)) || ordinalOf(other) - ordinalOf(one),
  );
  const [next] = going;
  if (next === undefined) return null;
  const staying = voters.filter((member) => ordinalOf(member) < desired);
  if (staying.length === 0)
    return wait(`Waiting for a remaining member to become a voter before ${nameList(going)} can be removed.`);
  if (!hasLiveQuorum(staying)) {
    const silent = nameList(staying.filter((member) => !isLive(member)));
    return refuse(
      "ScaleDownRefused",
      `Cannot scale down to ${desired}: the remaining members (${nameList(staying)}) would have no live majority. ` +
        `No contact with: ${silent}. Bring them back, or restore spec.replicas.`,
    );
  }
  return remove(next);
}

/**
 * Turns the member in each desired pod into a voter, one step at a time. Starts with the lowest ordinal for which a
 * step is possible.
 */
export function planScaleUp(clusterState: ClusterState): Step | null {
  const { stable, desired, name } = clusterState;
  if (stable === null) return null;
  const missing = ordinalsBelow(desired).filter((ordinal) =>
    configuredAt(clusterState, stable, ordinal).every(({ role }) => role !== "voter"),
  );
  if (missing.length === 0) return null;
  const steps = missing.map((ordinal) => joinStep(clusterState, stable, ordinal, null)).filter((step) => step !== null);
  const waiting = wait(
    `Waiting for ${missing.map((ordinal) => podName(name, ordinal)).join(", ")} to start and answer.`,
  );
  return steps.find(({ actions }) => actions.length > 0) ?? steps[0] ?? waiting;
}
