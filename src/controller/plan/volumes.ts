import { quantity, sameQuantity } from "../manifests/quantity.ts";
import type { Action } from "./actions.ts";
import type { KeptObject, ObservedClaim } from "./observed.ts";
import { configuredAt, type ClusterState } from "./cluster-state.ts";
import { type Reason, nameList } from "./step.ts";
import { rfc3339 } from "../../base/text/rfc3339.ts";
import { claimMetadata, recordIn } from "../manifests/claim-metadata.ts";
import { keepsFork } from "./forks.ts";

/** How often to repeat a resize request that somebody keeps reverting. */
const ASK_AGAIN_MS = 3_600_000;

/**
 * Plans volume changes: ownership (which decides whether they are deleted with the cluster), resizing, and deleting
 * unused volumes.
 */
export function planVolumes(clusterState: ClusterState): readonly Action[] {
  const {
    nowMs,
    cluster: {
      spec: { storage },
    },
  } = clusterState.observed;
  return [
    ...planOwners(clusterState),
    ...recordNodes(clusterState),
    ...labelClaims(clusterState),
    ...unused(clusterState),
    ...tooSmall(clusterState)
      .filter((claim) => mayAsk(clusterState, claim))
      .map(({ name }): Action => ({ type: "resizeClaim", name, size: storage.size, at: rfc3339(nowMs) })),
  ];
}

/** Decides whether Kubernetes deletes the volumes, the keys and the bootstrap record with the PaxosCluster. */
export function planOwners({ observed: { cluster, claims, kept = [] } }: ClusterState): readonly Action[] {
  const owned = cluster.spec.storage.whenDeleted === "Delete";
  const volumes = claims
    .filter(({ terminating }) => !terminating)
    .map((claim): KeptObject => ({ ...claim, kind: "PersistentVolumeClaim" }));
  return [...volumes, ...kept]
    .filter((object) => object.owned !== owned)
    .map(({ kind, name, uid }) => ({ type: "own", kind, name, uid, owned }));
}

/** Updates the labels and annotations of existing claims, because Kubernetes copies the template only to new ones. */
function labelClaims({ observed: { cluster, claims } }: ClusterState): readonly Action[] {
  const record = recordIn(claimMetadata(cluster));
  return claims
    .filter(({ terminating, givenMetadata }) => !terminating && givenMetadata !== record)
    .map(({ name }) => ({ type: "labelClaim", name }));
}

function recordNodes({ observed: { claims }, pods }: ClusterState): readonly Action[] {
  return claims.flatMap(({ ordinal, name, terminating, node: recorded }) => {
    const node = pods.get(ordinal)?.node ?? null;
    return node === null || node === recorded || terminating ? [] : [{ type: "recordNode", name, node }];
  });
}

/** Whether any volume is smaller than requested. Either it is about to grow, or its storage class forbids expansion. */
export function isGrowing(clusterState: ClusterState): boolean {
  return tooSmall(clusterState).length > 0;
}

function tooSmall({ observed: { cluster, claims } }: ClusterState): readonly ObservedClaim[] {
  const size = quantity(cluster.spec.storage.size) ?? 0;
  return claims.filter((claim) => !claim.terminating && size > (quantity(claim.size) ?? Infinity));
}

/** Whether the controller already requested this size, and an admission policy or a person reverted it. */
function isHeldBack({ observed: { cluster } }: ClusterState, { askedFor }: ObservedClaim): boolean {
  return askedFor !== null && sameQuantity(askedFor.size, cluster.spec.storage.size);
}

/** Whether to request the size now. A request that somebody reverted is repeated only after `ASK_AGAIN_MS`. */
function mayAsk(clusterState: ClusterState, claim: ObservedClaim): boolean {
  const askedMs = claim.askedFor?.atMs ?? 0;
  return !isHeldBack(clusterState, claim) || clusterState.observed.nowMs - askedMs >= ASK_AGAIN_MS;
}

/** The volumes whose requested size somebody else overrides. */
export function heldBackVolumes(clusterState: ClusterState): Reason | null {
  const { size } = clusterState.observed.cluster.spec.storage;
  const claims = tooSmall(clusterState).filter((claim) => isHeldBack(clusterState, claim));
  const [first] = claims;
  if (first === undefined) return null;
  return {
    reason: "ObjectConflict",
    message:
      `The controller requested ${size} for ${nameList(claims)}, but an admission policy or ` +
      `somebody else made it ${first.size}. Allow ${size} there. The controller asks again every hour.`,
  };
}

/**
 * Volumes of members that have left, if the policy is to delete them. The removal must be complete, and no pod may use
 * the volume (rule 16a, change done).
 */
function unused(clusterState: ClusterState): Action[] {
  const {
    observed: { claims, statefulSet, cluster },
    pods,
    stable,
    desired,
  } = clusterState;
  if (cluster.spec.storage.whenScaled !== "Delete" || desired === 0 || stable === null || statefulSet === null)
    return [];
  const first = Math.max(desired, statefulSet.replicas);
  return claims
    .filter(
      ({ ordinal, terminating }) =>
        !terminating &&
        ordinal >= first &&
        !pods.has(ordinal) &&
        configuredAt(clusterState, stable, ordinal).length === 0,
    )
    .filter(({ ordinal }) => !keepsFork(clusterState, ordinal))
    .map(({ name, uid }) => ({ type: "deleteClaim", name, uid }));
}
