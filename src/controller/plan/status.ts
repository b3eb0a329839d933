import { ballotText } from "../../paxos/ballot.ts";
import { selectorText } from "../manifests/labels.ts";
import type { MemberStatusEntry, PaxosClusterStatus } from "../resource/paxos-cluster.ts";
import { conditionsOf, readyVoters } from "./conditions.ts";
import { isLive, podOrdinalOf } from "./configured-members.ts";
import { equalJson } from "./equal-json.ts";
import { nodeOf } from "./nodes.ts";
import type { ObservedConfiguration } from "./observed.ts";
import type { Findings } from "./progress.ts";
import { originOf, restoredFrom } from "./restore-outcome.ts";
import { restoredAccess } from "./restore.ts";
import type { ClusterState } from "./cluster-state.ts";
import { rfc3339 } from "../../base/text/rfc3339.ts";

/** The new status of the resource, or null if the current one is right. */
export function planStatus(clusterState: ClusterState, findings: Findings): PaxosClusterStatus | null {
  const { cluster } = clusterState.observed;
  const status = statusOf(clusterState, findings);
  return equalJson(status, cluster.status ?? null) ? null : status;
}

function statusOf(clusterState: ClusterState, findings: Findings): PaxosClusterStatus {
  const {
    observed: { cluster, secret, installation },
    clusterId,
    configuration,
    desired,
    pods,
    name,
  } = clusterState;
  const ready = readyVoters(clusterState);
  const members = membersOf(clusterState);
  const origin = originOf(clusterState);
  const source = restoredFrom(clusterState);
  const restored = restoredAccess(clusterState.observed);
  const rotatedAt = secret?.previous === null ? secret.rotatedAt : cluster.status?.keyRotatedAt;
  return {
    observedGeneration: cluster.metadata.generation,
    ...(installation === undefined ? {} : { controllerNamespace: installation.leaseNamespace }),
    readyReplicas: ready,
    replicas: pods.size,
    selector: selectorText(name),
    ...(clusterId === null ? {} : { clusterId }),
    ...leaderOf(configuration),
    ready: `${ready}/${desired}`,
    ...(members === undefined ? {} : { members }),
    conditions: conditionsOf(clusterState, findings),
    ...(origin === undefined ? {} : { origin }),
    ...(source === undefined ? {} : { restoredFrom: source }),
    ...(restored === undefined ? {} : { restoredAccess: restored }),
    ...(rotatedAt === null || rotatedAt === undefined ? {} : { keyRotatedAt: rotatedAt }),
  };
}

function leaderOf(configuration: ObservedConfiguration | null): Pick<PaxosClusterStatus, "leader" | "ballot"> {
  const leader = configuration?.leader ?? null;
  return leader === null ? {} : { leader: leader.name, ballot: ballotText(leader.ballot) };
}

/** The value for `status.members`. Only a leader knows who is up and caught up, so without one the old values stay. */
function membersOf({
  observed,
  configuration,
  desired,
  name: cluster,
}: ClusterState): readonly MemberStatusEntry[] | undefined {
  const previous = observed.cluster.status?.members;
  if (desired === 0) return previous?.map(({ downSince: _downSince, ...entry }) => entry);
  return configuration?.members.map((member) => {
    const { name, id, role, caughtUp, leader, live } = member;
    const before = previous?.find((entry) => entry.id === id);
    const node = nodeOf(observed, podOrdinalOf(cluster, member));
    const downSince = before?.downSince ?? (live === false ? rfc3339(observed.nowMs) : null);
    return {
      name,
      id,
      role,
      caughtUp: leader || (caughtUp ?? before?.caughtUp ?? false),
      ...(node === null ? {} : { node }),
      ...(downSince === null || isLive(member) ? {} : { downSince }),
    };
  });
}
