import { majorityOf } from "../../paxos/configuration.ts";
import { isLive, isQuorate, votersOf } from "./configured-members.ts";
import type { ConfiguredMember, ObservedConfiguration, ObservedPod } from "./observed.ts";
import { configuredAt, ordinalsBelow, quorumLostMs, type ClusterState } from "./cluster-state.ts";
import { act, type Step, wait, nameList } from "./step.ts";

/** After this long without a quorum, a rollout replaces an unready pod anyway, because the new revision may help. */
const HOPELESS_MS = 120_000;

/**
 * Replaces outdated pods one at a time: unready ones first, the leader last and only after it has handed over
 * leadership. The next pod is replaced once all members are back, so a broken revision stops the rollout after one
 * member.
 */
export function planRollout(clusterState: ClusterState): Step | null {
  const {
    observed: { statefulSet },
    desired,
    pods,
  } = clusterState;
  if (statefulSet === null || !statefulSet.specObserved) return null;
  const outdated = [...pods.values()].filter(
    (pod) => pod.ordinal < desired && pod.revision !== statefulSet.updateRevision,
  );
  if (outdated.length === 0) return null;
  const all = podsBelow(clusterState, desired);
  const awaited = all === null ? null : all.filter((pod) => pod.terminating || (!pod.ready && !outdated.includes(pod)));
  if (all === null || awaited === null || awaited.length > 0) {
    const missing = awaited === null ? "Kubernetes to create the missing pods" : `${nameList(awaited)} to be ready`;
    return wait(`${outdated.length} of ${desired} pods are still outdated. Waiting for ${missing}.`);
  }
  const unready = outdated.filter(({ ready }) => !ready);
  return unready.length > 0 ? replaceUnready(clusterState, unready) : replaceReady(clusterState, all, outdated);
}

/**
 * Replaces an unready member if the others keep a majority without it. If the cluster is too small for that, all voters
 * must be alive instead. Without any majority, waits until the outage is hopeless.
 */
function replaceUnready(clusterState: ClusterState, unready: readonly ObservedPod[]): Step {
  const { stable } = clusterState;
  const waiting = wait(`Waiting for ${nameList(unready)} to be ready, or for the other members to form a majority.`);
  if (stable === null) {
    const [pod] = leaderLast(clusterState, unready);
    return pod !== undefined && isHopeless(clusterState) ? replace(pod) : waiting;
  }
  const voters = votersOf(stable);
  const [pod] = leaderLast(clusterState, unready).filter((candidate) => {
    const others = voters.filter(({ name }) => name !== candidate.name);
    return others.filter(isLive).length >= majorityOf(voters.length) || voters.every(isLive);
  });
  return pod === undefined ? waiting : isLeader(stable, pod) ? handOver(clusterState, stable, pod) : replace(pod);
}

/** Whether the quorum has long been lost, and no member is about to restore it. */
function isHopeless(clusterState: ClusterState): boolean {
  const { configuration, observed } = clusterState;
  // The status is from the last pass, so it still reports an outage that an election has just ended.
  if (isQuorate(configuration)) return false;
  const sinceStartsMs = observed.pods.map(({ startedMs }) => observed.nowMs - startedMs);
  return Math.min(quorumLostMs(clusterState, ["False"]), ...sinceStartsMs) >= HOPELESS_MS;
}

function replaceReady(clusterState: ClusterState, all: readonly ObservedPod[], outdated: readonly ObservedPod[]): Step {
  const { stable } = clusterState;
  if (stable === null || !atFullStrength(clusterState, stable) || all.some(({ ready }) => !ready)) {
    return wait("Waiting for every member to be a live voter before the next pod is replaced.");
  }
  const [pod] = leaderLast(clusterState, outdated);
  if (pod === undefined) return wait("All pods are up to date.");
  return isLeader(stable, pod) ? handOver(clusterState, stable, pod) : replace(pod);
}

/** Whether the voters are exactly the desired members, and each is alive and in its own pod. */
function atFullStrength(clusterState: ClusterState, stable: ObservedConfiguration): boolean {
  const { desired, members } = clusterState;
  const complete = ordinalsBelow(desired).every((ordinal) => {
    const [configured, another] = configuredAt(clusterState, stable, ordinal);
    return (
      configured?.role === "voter" &&
      another === undefined &&
      isLive(configured) &&
      members.get(ordinal)?.id === configured.id
    );
  });
  return complete && stable.members.length === desired;
}

/** Hands leadership over before the leader's pod is replaced, preferably to a member that has already been updated. */
function handOver(
  { pods, observed: { statefulSet } }: ClusterState,
  stable: ObservedConfiguration,
  pod: ObservedPod,
): Step {
  if (votersOf(stable).length === 1) return replace(pod);
  const podOf = (member: ConfiguredMember): ObservedPod | undefined =>
    [...pods.values()].find(({ name }) => name === member.name);
  const able = votersOf(stable).filter(
    (voter) => voter.name !== pod.name && isLive(voter) && voter.caughtUp === true && podOf(voter)?.ready === true,
  );
  const successor = able.find((voter) => podOf(voter)?.revision === statefulSet?.updateRevision) ?? able[0];
  if (successor === undefined)
    return wait(`Waiting for a member that can take over from the leader, ${pod.name}, before it is replaced.`);
  return act(
    [{ type: "transferLeadership", to: successor.id }],
    `Transferring leadership from ${pod.name} to ${successor.name} before ${pod.name} is replaced.`,
  );
}

function replace({ name, uid }: ObservedPod): Step {
  return act([{ type: "deletePod", name, uid }], `Replacing the outdated pod ${name}.`);
}

/** Sorts by descending ordinal, the order in which Kubernetes updates a StatefulSet, but puts the leader last. */
function leaderLast({ configuration }: ClusterState, pods: readonly ObservedPod[]): ObservedPod[] {
  const leads = (pod: ObservedPod): number => Number(configuration !== null && isLeader(configuration, pod));
  return [...pods].sort((one, other) => leads(one) - leads(other) || other.ordinal - one.ordinal);
}

function isLeader({ leader }: ObservedConfiguration, { name }: ObservedPod): boolean {
  return leader?.name === name;
}

/** The pods of all ordinals below `count`; null if one is missing. */
function podsBelow({ pods }: ClusterState, count: number): readonly ObservedPod[] | null {
  const all = ordinalsBelow(count)
    .map((ordinal) => pods.get(ordinal))
    .filter((pod) => pod !== undefined);
  return all.length === count ? all : null;
}
