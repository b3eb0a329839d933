import { allMembers, type Configuration, type MemberInfo } from "../../paxos/configuration.ts";
import { isClusterId, isMemberName, type MemberId } from "../../paxos/ids.ts";
import type { BootstrapRecord } from "../storage/interface.ts";
import { ageMs } from "../storage/directory/origin.ts";

/** After this time, a lone initial member has too much to lose. No disk or link changes that. */
export const PROBATION_MS = 10 * 60_000;

/** A member has dialed this one. It has proved the key or its certificate, if this member requires one. */
export interface Call {
  readonly cluster: string;
  readonly name: string;
  readonly dialled: MemberId;
  /** The addresses that the caller's configuration has for the caller, and for the member that it dialed. */
  readonly from: string;
  readonly to: string;
}

/** Whether the caller remembers another member at this address. A stale DNS record can lead strangers here too. */
export function isFormerPeer({ cluster, name, dialled, to }: Call, self: MemberInfo): boolean {
  return to === self.address && dialled !== self.id && isClusterId(cluster) && isMemberName(name);
}

export function describeCaller({ name, cluster }: Call): string {
  return `${name} of cluster ${cluster}`;
}

/** A clock that was set back gives a negative age. */
export function isOnProbation(clusterAgeMs: number): boolean {
  return Math.abs(clusterAgeMs) < PROBATION_MS;
}

export function isStillAlone(configuration: Configuration): boolean {
  return allMembers(configuration).length === 1 && configuration.removed.length === 0;
}

/** Why a running member must stop serving now that a former peer has called. Null if it goes on. */
export function reasonToStop(
  call: Call,
  { cluster, origin }: BootstrapRecord,
  configuration: Configuration,
  wallMs: number,
  wasStopped = false,
): string | null {
  const isYoung = wasStopped || isOnProbation(ageMs(origin, wallMs));
  // A snapshot of etcd names no cluster, so an import may descend from any caller.
  const isAncestor = origin.how === "imported" || origin.ancestors.some((one) => one.cluster === call.cluster);
  if (!isStillAlone(configuration) || !isYoung || call.cluster === cluster || isAncestor) return null;
  return (
    `This member began a second cluster: ${describeCaller(call)} still lists its address. ` +
    "To return to that cluster, empty this directory, which discards its writes. " +
    "To keep the new cluster, stop the former peers, and restart this member."
  );
}
