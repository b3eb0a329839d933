import type { KubernetesObject, V1PersistentVolumeClaim, V1StatefulSet } from "@kubernetes/client-node";
import { desiredObjects, objectKey } from "../manifests/desired-objects.ts";
import { belonging, controllerOf } from "../manifests/owner.ts";
import { sameQuantity } from "../manifests/quantity.ts";
import type { Difference } from "../manifests/subset.ts";
import { namesOf, POD_RETRY_ANNOTATION } from "../resource/names.ts";
import type { Action } from "./actions.ts";
import { type Drift, driftOf, problemsOfDrift, appliedFingerprintOf } from "./drift.ts";
import { needsFinishedJob, planRestore } from "./restore.ts";
import { statefulSetReplicas } from "./replicas.ts";
import { type ClusterState, ordinalsBelow, unreadyMs } from "./cluster-state.ts";
import type { Problem, Reason } from "./step.ts";
import { isGrowing } from "./volumes.ts";
import { recordIn } from "../manifests/claim-metadata.ts";
import { parseRfc3339, rfc3339 } from "../../base/text/rfc3339.ts";

export interface ObjectsPlan {
  readonly actions: readonly Action[];
  /** The StatefulSet exists, belongs to this cluster, and is not recreated in this pass. */
  readonly statefulSetUsable: boolean;
  /** The StatefulSet is usable, and already has the pod template of the spec. */
  readonly templateUnchanged: boolean;
  /** Null unless a backup is being restored. The StatefulSet is created after the restore. */
  readonly restoring: Reason | null;
  readonly problems: readonly Problem[];
  /**
   * Kubernetes is still deleting objects of an earlier PaxosCluster with the same name. They are recreated afterward.
   */
  readonly awaited: boolean;
}

/** "terminating": about to be deleted. "taken": the name is used by an object that does not belong to the cluster. */
type ObjectState = "absent" | "terminating" | "taken" | "ours";

const IMMUTABLE = ["serviceName", "podManagementPolicy", "selector", "volumeClaimTemplates"] as const;
const WORKLOADS = ["StatefulSet", "Deployment", "Job"];

/**
 * Plans the changes that make the live objects match the desired ones. If the spec is `refused`, no StatefulSet,
 * Deployment or Job is applied.
 */
export function planObjects(clusterState: ClusterState, refused: boolean): ObjectsPlan {
  const {
    observed: { cluster, assignsUsers, installation },
    name,
  } = clusterState;
  const claims = currentClaims(clusterState);
  const restore = planRestore(clusterState);
  const replicas = statefulSetReplicas(clusterState);
  const archives = replicas > 0 && clusterState.clusterId !== null;
  const all = desiredObjects(cluster, replicas, { archives, claims, assignsUsers, installation });
  const desired = restore === null ? all : [...all.filter(({ kind }) => kind !== "StatefulSet"), restore.job];
  const comparisons = desired
    .filter(({ kind = "" }) => !refused || !WORKLOADS.includes(kind))
    .map((object) => compareWithLive(clusterState, object));
  // Also check the leader ConfigMap for a name conflict, although `LeaderConfigMap` writes it.
  const keys = [...desired.map(objectKey), `ConfigMap/${namesOf(name).leaderConfigMap}`];
  const states = keys.map((each) => stateOf(clusterState, each));
  const actions = [
    ...comparisons.flatMap(applyIfChanged),
    ...deleteUnwanted(clusterState, desired),
    ...(restore === null ? [] : applyClaim(clusterState, restore.claim)),
  ];
  // Leave out ServiceAccounts, whose name conflicts `refusalsOf` reports.
  const taken = keys.filter((each, index) => states[index] === "taken" && !each.startsWith("ServiceAccount/"));
  const key = `StatefulSet/${namesOf(name).statefulSet}`;
  const set = desired.find((object) => objectKey(object) === key);
  const statefulSetUsable =
    set !== undefined &&
    stateOf(clusterState, key) === "ours" &&
    !actions.some(({ type }) => type === "recreateStatefulSet");
  return {
    actions: statefulSetUsable
      ? [...actions, ...retryPodCreation(clusterState), ...retryScheduling(clusterState)]
      : actions,
    statefulSetUsable,
    templateUnchanged:
      statefulSetUsable &&
      !refused &&
      !actions.some((action) => action.type === "apply" && objectKey(action.object) === key),
    restoring: restore?.progress ?? null,
    problems: [
      ...(restore?.problems ?? []),
      ...nameConflict(taken),
      ...problemsOfDrift(comparisons.flatMap(({ drift, ...each }) => (drift === null ? [] : [{ ...each, drift }]))),
    ],
    awaited: desired.some((_, index) => states[index] === "terminating"),
  };
}

export function nameConflict(taken: readonly string[]): readonly Problem[] {
  if (taken.length === 0) return [];
  return [
    {
      reason: "ObjectConflict",
      stalls: true,
      message:
        `${taken.join(", ")} already exists and does not belong to this PaxosCluster, so it was left unchanged. ` +
        "Delete or rename it, or give the PaxosCluster another name.",
    },
  ];
}

/** The live object, if it belongs to the cluster, and how it differs from the desired one. */
interface Comparison {
  readonly desired: KubernetesObject;
  readonly state: ObjectState;
  readonly live: KubernetesObject | null;
  readonly drift: Drift | null;
}

function compareWithLive(clusterState: ClusterState, desired: KubernetesObject): Comparison {
  const state = stateOf(clusterState, objectKey(desired));
  const live = state === "ours" ? (clusterState.observed.objects.get(objectKey(desired)) ?? null) : null;
  return { desired, state, live, drift: live === null ? null : driftOf(desired, live) };
}

function applyIfChanged({ desired, state, live, drift }: Comparison): Action[] {
  if (state === "terminating" || state === "taken") return [];
  // A Job is immutable, so delete one that has changed. A later pass creates it again.
  if (desired.kind === "Job" && live !== null)
    return appliedFingerprintOf(live) === appliedFingerprintOf(desired) ? [] : deletionOf(live);
  if (drift?.curable.length === 0) return [];
  if (desired.kind === "StatefulSet" && drift?.curable.some(isImmutable) === true) return recreate(desired, live);
  // Also recreate the StatefulSet if its claim template has lost a label or annotation, which `drift` does not show.
  if (live !== null && claimRecordOf(live) !== claimRecordOf(desired)) return recreate(desired, live);
  return [{ type: "apply", object: desired }];
}

function claimRecordOf({ spec }: V1StatefulSet): string | undefined {
  return recordIn(spec?.volumeClaimTemplates?.[0]?.metadata);
}

function isImmutable({ steps: [first, second] }: Difference): boolean {
  return first === "spec" && IMMUTABLE.some((field) => field === second);
}

/**
 * The StatefulSet's existing volume claim templates while volumes are being expanded, otherwise undefined. Volumes are
 * expanded first. If the storage class does not allow expansion, all other StatefulSet changes still go through with
 * the current volumes.
 */
function currentClaims(clusterState: ClusterState): V1PersistentVolumeClaim[] | undefined {
  const live = clusterState.observed.objects.get(`StatefulSet/${namesOf(clusterState.name).statefulSet}`);
  const claims = (live as V1StatefulSet | undefined)?.spec?.volumeClaimTemplates;
  const size = claims?.[0]?.spec?.resources?.requests?.["storage"];
  const grown = sameQuantity(size, clusterState.observed.cluster.spec.storage.size);
  return isGrowing(clusterState) && !grown ? claims : undefined;
}

function recreate(desired: V1StatefulSet, live: V1StatefulSet | null): Action[] {
  const uid = live?.metadata?.uid;
  if (uid === undefined || live?.spec === undefined) return [];
  const { spec } = live;
  const kept = Object.fromEntries(IMMUTABLE.map((field) => [field, spec[field]]));
  // Add the live selector's labels to the dry run's pod template, because the API server requires them to match.
  const { metadata, spec: pod } = desired.spec?.template ?? {};
  const template = {
    metadata: { ...metadata, labels: { ...metadata?.labels, ...spec.selector.matchLabels } },
    spec: pod,
  };
  const dryRun = { ...desired, spec: { ...desired.spec, ...kept, template } };
  return [{ type: "recreateStatefulSet", uid, dryRun }];
}

/**
 * Deletes the cluster's disruption budget, network policies and archiver when they are no longer wanted. Objects with
 * the same names but other owners are left alone.
 */
function deleteUnwanted(clusterState: ClusterState, desired: readonly KubernetesObject[]): Action[] {
  const { podDisruptionBudget, networkPolicy, backupNetworkPolicy, archiver, restoreJob } = namesOf(clusterState.name);
  const wanted = new Set(desired.map(objectKey));
  return [
    `PodDisruptionBudget/${podDisruptionBudget}`,
    `NetworkPolicy/${networkPolicy}`,
    `NetworkPolicy/${backupNetworkPolicy}`,
    `Deployment/${archiver}`,
    // Delete the restore job when it is no longer needed, so that a retry cannot touch a volume in use.
    ...(needsFinishedJob(clusterState.observed) ? [] : [`Job/${restoreJob}`]),
  ]
    .filter((key) => !wanted.has(key))
    .flatMap((key) => {
      const live = clusterState.observed.objects.get(key);
      return live !== undefined && controllerOf(live)?.uid === clusterState.observed.cluster.metadata.uid
        ? deletionOf(live)
        : [];
    });
}

/** Deletes an object, unless Kubernetes is already deleting it. */
function deletionOf({ kind, apiVersion, metadata }: KubernetesObject): Action[] {
  const { name, uid, deletionTimestamp } = metadata ?? {};
  const isKnown = kind !== undefined && apiVersion !== undefined && name !== undefined && uid !== undefined;
  return isKnown && deletionTimestamp === undefined ? [{ type: "deleteObject", kind, apiVersion, name, uid }] : [];
}

/** Creates a volume claim unless it exists. An existing claim is never updated here. */
function applyClaim({ observed }: ClusterState, claim: KubernetesObject): Action[] {
  return observed.claims.some(({ name }) => name === claim.metadata?.name) ? [] : [{ type: "apply", object: claim }];
}

function stateOf({ observed: { cluster, objects } }: ClusterState, key: string): ObjectState {
  const live = objects.get(key);
  if (live === undefined) return "absent";
  if (live.metadata?.deletionTimestamp !== undefined) return "terminating";
  // An object of a deleted PaxosCluster of the same name counts as terminating, because Kubernetes will soon collect
  // it.
  return ({ ours: "ours", deleted: "terminating", other: "taken" } as const)[belonging(cluster, live)];
}

/** The creation of a missing pod is retried only once the cluster has been unready for this long. */
const UNREADY_MS = 5_000;
/** The delay before each attempt to make the StatefulSet create a missing pod. */
const RECREATE_MS = 10_000;

/**
 * Makes Kubernetes retry the creation of a missing pod at once. Creating a pod fails while a pod of the same name from
 * an earlier StatefulSet is still terminating. Kubernetes then retries with a back-off of up to several minutes, and
 * does not notice when the old pod is gone. Any change to the StatefulSet triggers a retry, so this sets an annotation.
 * Kubernetes does not notice either when the claim of a pending pod is deleted.
 */
function retryPodCreation({ observed, pods, name }: ClusterState): readonly Action[] {
  const { nowMs, statefulSet, objects, claims } = observed;
  if (
    statefulSet === null ||
    !statefulSet.specObserved ||
    ordinalsBelow(statefulSet.replicas).every(
      (ordinal) => pods.has(ordinal) && claims.some((claim) => claim.ordinal === ordinal),
    )
  )
    return [];
  const live = objects.get(objectKey({ kind: "StatefulSet", metadata: { name: namesOf(name).statefulSet } }));
  const retried =
    live?.metadata?.annotations?.[POD_RETRY_ANNOTATION] ?? (live?.metadata?.creationTimestamp as string | undefined);
  const retriedMs = retried === undefined ? null : parseRfc3339(retried);
  if (unreadyMs(observed) < UNREADY_MS || retriedMs === null || nowMs - retriedMs < RECREATE_MS) return [];
  return [{ type: "touchStatefulSet", at: rfc3339(nowMs) }];
}

/** The delay before each attempt to make Kubernetes schedule a pending pod whose volume is already bound. */
const RESCHEDULE_MS = 10_000;

/**
 * Makes Kubernetes schedule a pod that is still waiting for a volume that is already bound. This works around a race in
 * the scheduler: when a volume is bound, one handler retries the pod and another updates the cache that the retry
 * reads. If the retry runs first, it fails, and the next one is five minutes later. Any change to the claim triggers an
 * immediate retry, so this sets an annotation.
 */
function retryScheduling({ observed: { nowMs, claims }, pods }: ClusterState): readonly Action[] {
  return claims
    .filter(({ ordinal, bound, schedulingRetriedMs }) => {
      const pod = pods.get(ordinal);
      return (
        bound &&
        pod?.unscheduledForVolume === true &&
        !pod.terminating &&
        nowMs - Math.max(pod.createdMs, schedulingRetriedMs ?? 0) >= RESCHEDULE_MS
      );
    })
    .map(({ name }) => ({ type: "touchClaim", name, at: rfc3339(nowMs) }));
}
