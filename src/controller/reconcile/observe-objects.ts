import type {
  KubernetesObject,
  V1ContainerStateTerminated,
  V1ContainerStatus,
  V1ConfigMap,
  V1PersistentVolumeClaim,
  V1Pod,
  V1PodCondition,
  V1Secret,
  V1StatefulSet,
} from "@kubernetes/client-node";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { KubeClient } from "../kube/client.ts";
import type { Kind } from "../kube/resources.ts";
import { isExposed } from "../manifests/kept-objects.ts";
import { claimSelectorText, selectorText } from "../manifests/labels.ts";
import { CONTAINER } from "../manifests/member-container.ts";
import type { ClusterKeys } from "../member-api/cluster-keys.ts";
import type { KeptObject, Observed, ObservedClaim, ObservedPod, ObservedStatefulSet } from "../plan/observed.ts";
import {
  claimOrdinalOf,
  CLUSTER_LABEL,
  KEY_ANNOTATION,
  MAX_PODS,
  namesOf,
  NODE_ANNOTATION,
  ordinalOf,
  REQUESTED_SIZE_ANNOTATION,
  ROLE_LABEL,
  SCHEDULING_RETRY_ANNOTATION,
} from "../resource/names.ts";
import { namesArchive, type PaxosCluster } from "../resource/paxos-cluster.ts";
import { readBootstrap } from "./bootstrap-config-map.ts";
import { observeSecret, readAnnouncement, readKeys } from "./key-secret.ts";
import { recordIn } from "../manifests/claim-metadata.ts";
import { ERRORS } from "../../base/errors/table.ts";

/** Part of the scheduler's message about a pod whose volume was not bound when it last tried. */
export const UNBOUND_VOLUME = "unbound immediate PersistentVolumeClaims";

/** The scheduler's annotation on a claim whose volume waited for its first pod. */
const SELECTED_NODE = "volume.kubernetes.io/selected-node";

/** The most characters of a crashed member's error to quote in a condition. */
const MAX_CHARS = 500;

/** The Kubernetes objects of a cluster, and its keys. */
export interface ObservedObjects extends Pick<
  Observed,
  "objects" | "statefulSet" | "pods" | "claims" | "bootstrap" | "secret" | "unusable" | "exposed"
> {
  readonly keys: ClusterKeys | null;
  readonly keySecret: V1Secret | null;
  readonly kept: readonly KeptObject[];
}

/**
 * Reads all objects of a cluster from the API server. Nothing comes from a cache: a deletion must not be based on an
 * outdated view.
 */
export async function observeObjects(
  client: Pick<KubeClient, "get" | "list">,
  cluster: PaxosCluster,
): Promise<ObservedObjects> {
  const { name, namespace } = cluster.metadata;
  const names = namesOf(name);
  const [managed, pods, allClaims, bootstrap, secret] = await Promise.all([
    Promise.all(managedObjects(cluster).map(([kind, objectName]) => client.get({ kind, namespace, name: objectName }))),
    client.list<V1Pod>({ kind: "Pod", namespace }, { labelSelector: selectorText(name) }),
    client.list<V1PersistentVolumeClaim>(
      { kind: "PersistentVolumeClaim", namespace },
      { labelSelector: claimSelectorText() },
    ),
    client.get<V1ConfigMap>({ kind: "ConfigMap", namespace, name: names.bootstrapConfigMap }),
    client.get<V1Secret>({ kind: "Secret", namespace, name: names.keySecret }),
  ]);
  const claims = allClaims.items.filter(({ metadata }) => claimOrdinalOf(name, metadata?.name ?? "") !== null);
  const objects = new Map<string, KubernetesObject>();
  for (const object of managed) if (object !== null) objects.set(`${object.kind}/${object.metadata?.name}`, object);
  const statefulSet = objects.get(`StatefulSet/${names.statefulSet}`) as V1StatefulSet | undefined;
  const record = readable(bootstrap, readBootstrap);
  const key = readable(secret, observeSecret);
  return {
    objects,
    statefulSet: statefulSet === undefined ? null : observeStatefulSet(statefulSet),
    pods: pods.items.flatMap((pod) => observePod(name, pod)).sort((a, b) => a.ordinal - b.ordinal),
    claims: claims.flatMap((claim) => observeClaim(cluster, claim)).sort((a, b) => a.ordinal - b.ordinal),
    bootstrap: record.content,
    secret: key.content,
    unusable: [...record.unusable, ...key.unusable],
    exposed: claims
      .filter((claim) => isExposed(name, claim))
      .map(({ metadata }) => ({ name: metadata?.name ?? "", uid: metadata?.uid ?? "" })),
    keys: secret === null ? null : readKeys(secret),
    keySecret: secret,
    kept: [...observeKept(cluster, "ConfigMap", bootstrap), ...observeKept(cluster, "Secret", secret)],
  };
}

/**
 * Observes a Secret or ConfigMap that can outlive its PaxosCluster. Skips one without the cluster's label, so that
 * somebody else's object is never deleted with the cluster.
 */
export function observeKept(
  { metadata }: PaxosCluster,
  kind: KeptObject["kind"],
  live: KubernetesObject | null,
): KeptObject[] {
  const { name = "", uid = "", labels, ownerReferences = [] } = live?.metadata ?? {};
  const owned = ownerReferences.some((owner) => owner.uid === metadata.uid);
  return labels?.[CLUSTER_LABEL] === metadata.name ? [{ kind, name, uid, owned }] : [];
}

/** The content of an object. Null if the object does not exist, or if its content is malformed. */
function readable<Stored, Content>(
  object: Stored | null,
  read: (object: Stored) => Content,
): { readonly content: Content | null; readonly unusable: readonly string[] } {
  if (object === null) return { content: null, unusable: [] };
  try {
    return { content: read(object), unusable: [] };
  } catch (error) {
    if (!(error instanceof SynodError)) throw error;
    return { content: null, unusable: [error.message] };
  }
}

function managedObjects({ metadata, spec }: PaxosCluster): readonly (readonly [Kind, string])[] {
  const names = namesOf(metadata.name);
  return [
    ["StatefulSet", names.statefulSet],
    ["Service", names.members],
    ["Service", names.client],
    ["Service", names.leader],
    ["PodDisruptionBudget", names.podDisruptionBudget],
    ["NetworkPolicy", names.networkPolicy],
    ["NetworkPolicy", names.backupNetworkPolicy],
    ["ServiceAccount", names.serviceAccount],
    ...(namesArchive(spec) ? [["ServiceAccount", names.backupServiceAccount] as const] : []),
    ["ConfigMap", names.leaderConfigMap],
    ["Deployment", names.archiver],
    ["Job", names.restoreJob],
  ];
}

function observeStatefulSet({ metadata, spec, status }: V1StatefulSet): ObservedStatefulSet {
  return {
    uid: metadata?.uid ?? "",
    replicas: Math.min(spec?.replicas ?? 1, MAX_PODS),
    updateRevision: status?.updateRevision ?? "",
    specObserved: (status?.observedGeneration ?? 0) >= (metadata?.generation ?? 0),
  };
}

export function observePod(cluster: string, { metadata, spec, status }: V1Pod): ObservedPod[] {
  const ordinal = ordinalOf(cluster, metadata?.name ?? "");
  if (ordinal === null || metadata?.uid === undefined) return [];
  const terminating = metadata.deletionTimestamp !== undefined;
  const started = memberStatus(status)?.state?.running;
  const running = started !== undefined;
  return [
    {
      ordinal,
      name: metadata.name ?? "",
      uid: metadata.uid,
      ip: status?.podIP ?? null,
      node: spec?.nodeName ?? null,
      running,
      startedMs: new Date(started?.startedAt ?? 0).getTime(),
      terminating,
      ready:
        !terminating &&
        status?.conditions?.some((condition) => condition.type === "Ready" && condition.status === "True") === true,
      revision: metadata.labels?.["controller-revision-hash"] ?? "",
      leaderLabel: metadata.labels?.[ROLE_LABEL] === "leader",
      announced: readAnnouncement(metadata.annotations?.[KEY_ANNOTATION]),
      image: spec?.containers.find(({ name }) => name === CONTAINER)?.image ?? "",
      waiting: running ? null : whyNotRunning(status),
      restarts: memberStatus(status)?.restartCount ?? 0,
      explanation: running ? null : explain(status),
      unscheduledForVolume: unscheduled(status)?.message?.includes(UNBOUND_VOLUME) === true,
      createdMs: Date.parse(String(metadata.creationTimestamp ?? 0)) || 0,
    },
  ];
}

/** The member's container. The pod may have other containers, such as the proxy of a service mesh. */
function memberStatus(status: V1Pod["status"]): V1ContainerStatus | undefined {
  return status?.containerStatuses?.find(({ name }) => name === CONTAINER);
}

/** The reason that the kubelet or the scheduler gives. */
function whyNotRunning(status: V1Pod["status"]): string | null {
  const state = memberStatus(status)?.state;
  return state?.waiting?.reason ?? state?.terminated?.reason ?? unscheduled(status)?.reason ?? null;
}

/** Why a pod is not running. Prefers a crashed member's last error, because the kubelet only reports its back-off. */
function explain(status: V1Pod["status"]): string | null {
  const container = memberStatus(status);
  const crashed = container?.state?.terminated ?? container?.lastState?.terminated;
  if (crashed !== undefined) return lastError(crashed.message ?? "")?.slice(0, MAX_CHARS) ?? describeExit(crashed);
  return container?.state?.waiting?.message ?? unscheduled(status)?.message ?? null;
}

/**
 * The last synod error in a pod's log. Other lines are never quoted, because they may contain secrets, and more people
 * can read a condition than a log.
 */
export function lastError(log: string): string | undefined {
  const isError = (line: string): boolean => Object.hasOwn(ERRORS, line.split(":", 1)[0] ?? "");
  return log.split("\n").findLast(isError);
}

function describeExit({ exitCode, reason = "Error" }: V1ContainerStateTerminated): string {
  return `The member ended with exit code ${exitCode} (${reason}). "kubectl describe pod" shows its last lines.`;
}

export function unscheduled(status: V1Pod["status"]): V1PodCondition | undefined {
  return status?.conditions?.find(({ type, status: value }) => type === "PodScheduled" && value === "False");
}

export function observeClaim(
  { metadata: { name, uid } }: PaxosCluster,
  { metadata, spec, status }: V1PersistentVolumeClaim,
): ObservedClaim[] {
  const ordinal = claimOrdinalOf(name, metadata?.name ?? "");
  if (ordinal === null || metadata?.uid === undefined) return [];
  return [
    {
      ordinal,
      name: metadata.name ?? "",
      uid: metadata.uid,
      terminating: metadata.deletionTimestamp !== undefined,
      node: metadata.annotations?.[NODE_ANNOTATION] ?? metadata.annotations?.[SELECTED_NODE] ?? null,
      bound: status?.phase === "Bound",
      schedulingRetriedMs: Date.parse(metadata.annotations?.[SCHEDULING_RETRY_ANNOTATION] ?? "") || null,
      size: spec?.resources?.requests?.["storage"] ?? "0",
      capacity: status?.capacity?.["storage"],
      askedFor: readRequest(metadata.annotations?.[REQUESTED_SIZE_ANNOTATION]),
      givenMetadata: recordIn(metadata),
      owned: metadata.ownerReferences?.some((owner) => owner.uid === uid) === true,
    },
  ];
}

/** Parses a value such as "10Gi 2026-01-01T00:00:00Z". */
function readRequest(text = ""): ObservedClaim["askedFor"] {
  const [size = "", time = ""] = text.split(" ", 2);
  const atMs = Date.parse(time);
  return Number.isFinite(atMs) ? { size, atMs } : null;
}
