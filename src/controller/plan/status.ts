import { selectorText } from "../manifests/labels.ts";
import type { MemberStatusEntry, PaxosClusterStatus } from "../resource/paxos-cluster.ts";
import { lastBackupAt } from "./backups.ts";
import { conditionsOf, type Findings, readyVoters } from "./conditions.ts";
import { equalJson } from "./equal-json.ts";
import type { ObservedConfiguration } from "./observed.ts";
import { restoredAccess } from "./restore.ts";
import type { Situation } from "./situation.ts";

/**
 * The new status of the resource, or null if the current one is right. `clusterId` is null when the cluster no longer
 * exists.
 */
export function planStatus(
  situation: Situation,
  findings: Findings,
  clusterId: string | null,
): PaxosClusterStatus | null {
  const { cluster } = situation.observed;
  const status = statusOf(situation, findings, clusterId);
  return equalJson(status, cluster.status ?? null) ? null : status;
}

function statusOf(situation: Situation, findings: Findings, clusterId: string | null): PaxosClusterStatus {
  const {
    observed: { cluster, secret },
    configuration,
    desired,
    pods,
    name,
  } = situation;
  const ready = readyVoters(situation);
  const backupAt = lastBackupAt(situation);
  const restored = restoredAccess(situation.observed);
  const rotatedAt =
    secret === null
      ? cluster.status?.keyRotatedAt
      : secret.previous === null
        ? secret.rotatedAt
        : cluster.status?.keyRotatedAt;
  return {
    observedGeneration: cluster.metadata.generation,
    readyReplicas: ready,
    replicas: pods.size,
    selector: selectorText(name),
    ...(clusterId === null ? {} : { clusterId }),
    ...leaderOf(configuration),
    ready: `${ready}/${desired}`,
    ...(configuration === null ? {} : { members: membersOf(configuration, cluster.status?.members ?? []) }),
    conditions: conditionsOf(situation, findings),
    ...(restored === undefined ? {} : { restoredAccess: restored }),
    ...(backupAt === undefined ? {} : { lastBackupAt: backupAt }),
    ...(rotatedAt === null || rotatedAt === undefined ? {} : { keyRotatedAt: rotatedAt }),
  };
}

function leaderOf(configuration: ObservedConfiguration | null): Pick<PaxosClusterStatus, "leader" | "ballot"> {
  const leader = configuration?.leader ?? null;
  return leader === null ? {} : { leader: leader.name, ballot: `${leader.ballot.round}.${leader.name}` };
}

/** Only a leader knows who has caught up. While no leader responds, the previous status is kept. */
function membersOf(
  { members }: ObservedConfiguration,
  previous: readonly MemberStatusEntry[],
): readonly MemberStatusEntry[] {
  return members.map(({ name, id, role, caughtUp, leader }) => ({
    name,
    id,
    role,
    caughtUp: leader || (caughtUp ?? previous.find((entry) => entry.id === id)?.caughtUp ?? false),
  }));
}
