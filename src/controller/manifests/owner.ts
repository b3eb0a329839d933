import type { KubernetesObject, V1ObjectMeta, V1OwnerReference } from "@kubernetes/client-node";
import { GROUP, KIND, type PaxosCluster, VERSION } from "../resource/paxos-cluster.ts";
import { objectLabels } from "./labels.ts";

/** The owner reference that makes Kubernetes delete an object together with its PaxosCluster. */
export function ownerReference({ metadata }: PaxosCluster): V1OwnerReference {
  return {
    apiVersion: `${GROUP}/${VERSION}`,
    kind: KIND,
    name: metadata.name,
    uid: metadata.uid,
    controller: true,
    blockOwnerDeletion: true,
  };
}

/** The metadata of an object owned by a cluster. */
export function ownedMetadata(cluster: PaxosCluster, name: string): V1ObjectMeta {
  const { metadata, spec } = cluster;
  return {
    name,
    namespace: metadata.namespace,
    labels: { ...spec.commonLabels, ...objectLabels(metadata.name) },
    ...(spec.commonAnnotations === undefined ? {} : { annotations: { ...spec.commonAnnotations } }),
    ownerReferences: [ownerReference(cluster)],
  };
}

/**
 * The owner of an existing object with one of the cluster's names: this cluster, a deleted one of the same name, or
 * something else.
 */
export type Belonging = "ours" | "deleted" | "other";

/**
 * Decides whether an existing object is this cluster's, by its owner reference. Without one, as after a deletion that
 * orphaned it, the object must have the cluster's labels.
 */
export function belonging({ metadata }: PaxosCluster, object: KubernetesObject): Belonging {
  const owner = controllerOf(object);
  if (owner === undefined) {
    const wanted = Object.entries(objectLabels(metadata.name));
    return wanted.every(([name, value]) => object.metadata?.labels?.[name] === value) ? "ours" : "other";
  }
  if (owner.uid === metadata.uid) return "ours";
  return owner.kind === KIND && owner.name === metadata.name && owner.apiVersion.startsWith(`${GROUP}/`)
    ? "deleted"
    : "other";
}

export function controllerOf(object: KubernetesObject | undefined): V1OwnerReference | undefined {
  return object?.metadata?.ownerReferences?.find(({ controller }) => controller === true);
}
