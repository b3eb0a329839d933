import { MAX_MEMBERS } from "../../base/limits.ts";
import { memberAddress, podName } from "../resource/names.ts";
import type { PaxosCluster } from "../resource/paxos-cluster.ts";
import type { Action } from "./actions.ts";
import { votersOf } from "./configured-members.ts";
import { restoreCommand } from "./disaster-commands.ts";
import type { ObservedMember } from "./observed.ts";
import { claimedOrdinals } from "./replicas.ts";
import { isInitialMember, ordinalsBelow, type ClusterState } from "./cluster-state.ts";
import { act, type Step, wait, nameList } from "./step.ts";

/**
 * Creates the bootstrap record of a cluster that has never existed before (rule 13, lost disk, new member). First every
 * member must report its member id, including those on volumes of an earlier cluster. If any volume carries a cluster
 * id, a cluster already exists and nothing is bootstrapped.
 */
export function planBootstrap(clusterState: ClusterState): Step | null {
  const {
    observed: { bootstrap, statefulSet, cluster },
    clusterId,
    desired,
    members,
    name,
  } = clusterState;
  if (bootstrap !== null || clusterId !== null) return null;
  const count = Math.max(desired, Math.min(statefulSet?.replicas ?? 0, MAX_MEMBERS), claimedOrdinals(clusterState));
  const answers = ordinalsBelow(count).map((ordinal) => members.get(ordinal));
  const silent = ordinalsBelow(count).filter((ordinal) => answers[ordinal] === undefined);
  if (silent.length > 0) {
    return wait(
      `Waiting for an answer from ${silent.map((ordinal) => podName(name, ordinal)).join(", ")}. ` +
        "The cluster is bootstrapped once every member has reported its id.",
    );
  }
  const answered = answers.filter((member) => member !== undefined);
  if (!answered.every(isBlank) || new Set(answered.map(({ id }) => id)).size !== answered.length) {
    return wait(
      "Cannot bootstrap a new cluster: some volumes already belong to a cluster or are unusable. " +
        "See the condition Degraded.",
    );
  }
  if (cluster.spec.restoreFrom !== undefined) return restoreLost(cluster);
  const initialMembers = answered
    .slice(0, desired)
    .map(({ id, name, ordinal }) => ({ id, name, address: memberAddress(cluster, ordinal) }));
  return act(
    [{ type: "createBootstrap", cluster: null, members: initialMembers }],
    `Bootstrapping a cluster of ${desired}: ${nameList(initialMembers)}.`,
  );
}

/**
 * Reports that all volumes are empty despite `spec.restoreFrom`. Either the restored volume was lost before the status
 * had its cluster id, or the claims existed before the restore.
 */
function restoreLost(cluster: PaxosCluster): Step {
  const message =
    "All volumes are empty, although spec.restoreFrom asks for a backup. The controller restores only before members " +
    `start. Run ${restoreCommand(cluster, "restoreFrom")}. To start empty, remove spec.restoreFrom.`;
  return {
    ...wait("The restored data is missing. See the condition Degraded."),
    problem: { reason: "RestoreFailed", message, stalls: true },
  };
}

function isBlank({ cluster, fence }: ObservedMember): boolean {
  return cluster === null && fence === null;
}

/** Sends the bootstrap record to each member that it lists and that does not have it yet. Safe to repeat. */
export function confirmBootstrap(clusterState: ClusterState): Step | null {
  const {
    observed: { bootstrap },
    members,
  } = clusterState;
  if (bootstrap === null) return null;
  const missing = [...members.values()].filter((member) => isBlank(member) && isInitialMember(clusterState, member.id));
  if (missing.length === 0) return null;
  const names = nameList(missing);
  return act(
    missing.map(({ ordinal, id }) => ({ type: "bootstrap", ordinal, memberId: id })),
    `Sending the bootstrap record of cluster ${bootstrap.cluster} to ${names}.`,
  );
}

/**
 * Recreates the bootstrap record if somebody deleted it, or if the cluster was recovered from a volume and never had
 * one. It lists the current voters. They all know their cluster already, so the new record is not sent to anybody.
 */
export function restoreBootstrap({ observed: { bootstrap }, clusterId, stable }: ClusterState): readonly Action[] {
  if (bootstrap !== null || clusterId === null || stable === null) return [];
  const members = votersOf(stable).map(({ id, name, address }) => ({ id, name, address }));
  return [{ type: "createBootstrap", cluster: clusterId, members }];
}
