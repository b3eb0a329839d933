import { allMembers, type Configuration, type MemberInfo } from "../../paxos/configuration.ts";
import { isClusterId, isMemberName, type MemberId } from "../../paxos/ids.ts";
import type { BootstrapRecord } from "../storage/interface.ts";
import { ageMs } from "../storage/directory/origin.ts";

/**
 * For this long after bootstrapping alone, a member stops serving if it detects the cluster that it belonged to before.
 * Later it keeps serving, because stopping could discard too many writes. Slow disks or links do not extend this time.
 */
export const MISMATCH_WINDOW_MS = 10 * 60_000;

/**
 * An incoming connection from another member. The dialer has authenticated with the cluster key or its certificate, if
 * this member requires one.
 */
export interface Call {
  readonly cluster: string;
  readonly name: string;
  readonly dialled: MemberId;
  /** The dialer's address (`from`) and the address that it dialed (`to`), as the dialer's configuration lists them. */
  readonly from: string;
  readonly to: string;
}

/**
 * Whether the dialer's configuration lists another member id at this member's address, which suggests that this member
 * lost its data. The address is compared because a stale DNS record can also lead unrelated members here.
 */
export function isFormerPeer({ cluster, name, dialled, to }: Call, self: MemberInfo): boolean {
  return to === self.address && dialled !== self.id && isClusterId(cluster) && isMemberName(name);
}

export function describeCaller({ name, cluster }: Call): string {
  return `${name} of cluster ${cluster}`;
}

/**
 * Whether the cluster is so new that its member must still stop on a cluster id mismatch. The age is negative if the
 * clock was set back.
 */
export function isInMismatchWindow(clusterAgeMs: number): boolean {
  return Math.abs(clusterAgeMs) < MISMATCH_WINDOW_MS;
}

export function isStillAlone(configuration: Configuration): boolean {
  return allMembers(configuration).length === 1 && configuration.removed.length === 0;
}

/**
 * Why a running member must stop serving after a former peer has dialed it; null if it may continue. For example, A
 * bootstrapped alone and added B and C. If A loses its disk and restarts with the same flags, it bootstraps a second
 * cluster. It stops when B or C dials it.
 */
export function reasonToStop(
  call: Call,
  { cluster, origin }: BootstrapRecord,
  configuration: Configuration,
  wallMs: number,
  wasStopped = false,
): string | null {
  const isYoung = wasStopped || isInMismatchWindow(ageMs(origin, wallMs));
  // An etcd snapshot names no cluster, so after an import any dialer may belong to the cluster that it came from.
  const isAncestor = origin.how === "imported" || origin.ancestors.some((one) => one.cluster === call.cluster);
  if (!isStillAlone(configuration) || !isYoung || call.cluster === cluster || isAncestor) return null;
  return (
    `This member began a second cluster: ${describeCaller(call)} still lists its address. ` +
    "To return to that cluster, empty this directory, which discards its writes. " +
    "To keep the new cluster, stop the former peers, and restart this member."
  );
}
