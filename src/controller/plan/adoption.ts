import type { V1Job } from "@kubernetes/client-node";
import { belonging, controllerOf } from "../manifests/owner.ts";
import { namesOf } from "../resource/names.ts";
import type { Notice } from "./actions.ts";
import type { ClaimContents, Observed } from "./observed.ts";
import type { ClusterState } from "./cluster-state.ts";
import { startAfresh } from "./volume-advice.ts";

const KEPT_DIRECTORIES =
  "Some provisioners keep the directory of a deleted claim, and give it to the next claim of that name.";

/**
 * The Event that a new PaxosCluster runs on the volumes of an earlier cluster. It is reported only in the pass that
 * first puts the cluster id into the status.
 */
export function adoptedCluster({ observed, clusterId, name }: ClusterState): readonly Notice[] {
  const { cluster, bootstrap, objects } = observed;
  if (clusterId === null || cluster.status?.clusterId !== undefined) return [];
  const names = namesOf(name);
  const set = objects.get(`StatefulSet/${names.statefulSet}`);
  // Report nothing if somebody else's StatefulSet has the name, because no member of this PaxosCluster runs then.
  if (set !== undefined && belonging(cluster, set) === "other") return [];
  const own = (key: string): V1Job | undefined =>
    controllerOf(objects.get(key) ?? {})?.uid === cluster.metadata.uid ? objects.get(key) : undefined;
  const restored = (own(`Job/${names.restoreJob}`)?.status?.succeeded ?? 0) > 0;
  // A bootstrap record without our StatefulSet is an earlier cluster's, because we create the StatefulSet first.
  const bootstrapped = bootstrap !== null && own(`StatefulSet/${names.statefulSet}`) !== undefined;
  if (restored || bootstrapped) return [];
  const message = [
    `The volumes hold the data of the earlier cluster ${clusterId}. This PaxosCluster continues it, with its keys.`,
    ...(cluster.spec.restoreFrom === undefined
      ? []
      : ["So spec.restoreFrom has no effect. See the condition Restored."]),
    ...(bootstrap === null ? [KEPT_DIRECTORIES, startAfresh(cluster)] : []),
  ].join(" ");
  const surprising = bootstrap === null || cluster.spec.restoreFrom !== undefined;
  return [{ type: surprising ? "Warning" : "Normal", reason: "AdoptedData", message }];
}

export function claimContents({ claims, members }: Pick<Observed, "claims" | "members">): ClaimContents {
  return new Map(
    claims.flatMap(({ name, uid, ordinal }) =>
      members.filter((member) => member.ordinal === ordinal).map(({ id }) => [name, { uid, memberId: id }] as const),
    ),
  );
}

/** Names the claims that were deleted and created again, but hold the same member as before. */
export function adoptedVolumes(observed: Observed): readonly Notice[] {
  const before: ClaimContents = observed.earlierClaims ?? new Map();
  return [...claimContents(observed)]
    .filter(([name, { uid, memberId }]) => before.get(name)?.memberId === memberId && before.get(name)?.uid !== uid)
    .map(([name, { memberId }]) => ({
      type: "Warning",
      reason: "AdoptedData",
      message: `The claim ${name} is new, but its volume holds the old data of the member ${memberId}. ${KEPT_DIRECTORIES}`,
    }));
}
