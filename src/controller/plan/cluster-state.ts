import { podName } from "../resource/names.ts";
import { hasLiveQuorum, podOrdinalOf, votersOf } from "./configured-members.ts";
import type { ConfiguredMember, Observed, ObservedConfiguration, ObservedMember, ObservedPod } from "./observed.ts";
import { parseRfc3339 } from "../../base/text/rfc3339.ts";
import { recovering } from "./recovery.ts";
import { writtenRecovery } from "../resource/recovery.ts";

/** One observation, with the facts that every part of the plan derives from it. */
export interface ClusterState {
  readonly observed: Observed;
  readonly name: string;
  /** The desired number of members. Always taken from the resource, never from the live objects. 0 means stop. */
  readonly desired: number;
  /** The id of this Paxos cluster; null while it is not bootstrapped or not known. */
  readonly clusterId: string | null;
  readonly pods: ReadonlyMap<number, ObservedPod>;
  /** Members that responded from the current pod of their ordinal, under that pod's name. */
  readonly members: ReadonlyMap<number, ObservedMember>;
  /** The configuration of this cluster, from the leader or from any other member. */
  readonly configuration: ObservedConfiguration | null;
  /**
   * The same configuration if membership can be changed now: the leader reported it, no change is pending, and a
   * majority of the voters is alive. Otherwise null.
   */
  readonly stable: ObservedConfiguration | null;
}

export function clusterStateOf(observed: Observed): ClusterState {
  const { name } = observed.cluster.metadata;
  const desired = recovering(observed) === null ? observed.cluster.spec.replicas : 0;
  const pods = new Map(observed.pods.map((pod) => [pod.ordinal, pod]));
  const members = new Map(
    observed.members.filter((member) => isInCurrentPod(name, member, pods)).map((member) => [member.ordinal, member]),
  );
  const clusterId = clusterIdOf(observed, desired, members);
  const configuration =
    observed.configuration !== null && observed.configuration.cluster === clusterId ? observed.configuration : null;
  return { observed, name, desired, clusterId, pods, members, configuration, stable: stableOf(configuration) };
}

/** Whether a member's response came from the pod that has its ordinal now, and that pod is not terminating. */
function isInCurrentPod(cluster: string, member: ObservedMember, pods: ReadonlyMap<number, ObservedPod>): boolean {
  const pod = pods.get(member.ordinal);
  return (
    pod !== undefined &&
    pod.uid === member.podUid &&
    !pod.terminating &&
    member.name === podName(cluster, member.ordinal)
  );
}

/**
 * The cluster id from the bootstrap record, a recovery or the status. Failing those, the id that the members report,
 * but only if all have responded and agree, because one volume may come from another cluster.
 */
function clusterIdOf(observed: Observed, desired: number, members: ReadonlyMap<number, ObservedMember>): string | null {
  if (isRecordLeftOver(observed)) return null;
  const { bootstrap, cluster } = observed;
  const known = bootstrap?.cluster ?? writtenRecovery(cluster)?.cluster ?? cluster.status?.clusterId;
  if (known !== undefined) return known;
  if (desired === 0) return null;
  const reported = new Set([...members.values()].map((member) => member.cluster).filter((id) => id !== null));
  const [only = null] = reported;
  return reported.size === 1 && ordinalsBelow(desired).every((ordinal) => members.has(ordinal)) ? only : null;
}

/**
 * Whether the bootstrap record is left over from a deleted PaxosCluster of the same name whose volumes are gone. False
 * if the status has a cluster id: the record is then this PaxosCluster's own, and missing volumes mean lost data.
 */
export function isRecordLeftOver({ bootstrap, cluster, statefulSet, claims, pods }: Observed): boolean {
  if (bootstrap === null || cluster.status?.clusterId !== undefined) return false;
  return statefulSet === null && [...claims, ...pods].every(({ terminating }) => terminating);
}

function stableOf(configuration: ObservedConfiguration | null): ObservedConfiguration | null {
  if (configuration === null || !configuration.fromLeader || configuration.pending !== false) return null;
  return hasLiveQuorum(votersOf(configuration)) ? configuration : null;
}

export function ordinalsBelow(count: number): readonly number[] {
  return Array.from({ length: count }, (_, ordinal) => ordinal);
}

export function byOrdinal(pods: readonly ObservedPod[]): ObservedPod[] {
  return [...pods].sort((one, other) => one.ordinal - other.ordinal);
}

/**
 * The configured members named after a pod. Usually there is one. While a voter is being replaced, there are two: the
 * voter and the learner.
 */
export function configuredAt(
  clusterState: ClusterState,
  configuration: ObservedConfiguration,
  ordinal: number,
): readonly ConfiguredMember[] {
  return configuration.members.filter((member) => podOrdinalOf(clusterState.name, member) === ordinal);
}

/** Whether the bootstrap record lists this member id. */
export function isInitialMember({ observed: { bootstrap } }: ClusterState, memberId: string): boolean {
  return bootstrap !== null && bootstrap.voters.some((voter) => voter.id === memberId);
}

/** Whether the member's volume belongs to another cluster. */
export function isForeign({ clusterId }: ClusterState, { cluster }: ObservedMember): boolean {
  return cluster !== null && clusterId !== null && cluster !== clusterId;
}

/** How long the Ready condition has been False, in milliseconds; 0 otherwise. */
export function unreadyMs({ cluster, nowMs }: Pick<Observed, "cluster" | "nowMs">): number {
  const ready = cluster.status?.conditions?.find(({ type }) => type === "Ready");
  return ready?.status === "False" ? nowMs - (parseRfc3339(ready.lastTransitionTime) ?? nowMs) : 0;
}

/** How long the Quorate condition has reported an outage with one of these statuses, in milliseconds. */
export function quorumLostMs({ observed: { cluster, nowMs } }: ClusterState, statuses: readonly string[]): number {
  const quorate = cluster.status?.conditions?.find(({ type }) => type === "Quorate");
  if (quorate === undefined || !statuses.includes(quorate.status)) return 0;
  if (quorate.reason === "Stopped" || quorate.reason === "CannotTell") return 0;
  return Math.max(0, nowMs - (parseRfc3339(quorate.lastTransitionTime) ?? nowMs));
}

/** Whether the cluster is in its first start: the condition `type` has never been true, as its reason shows. */
export function isStarting({ cluster, bootstrap }: Observed, type: "Ready" | "Quorate" = "Ready"): boolean {
  return (cluster.status?.conditions ?? []).some(
    (each) =>
      (each.reason === "NoController" && bootstrap === null) ||
      (each.type === type && each.reason === "NotBootstrapped"),
  );
}
