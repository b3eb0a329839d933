import type { KubernetesObject, V1ObjectMeta } from "@kubernetes/client-node";
import { CLUSTER_LABEL, INSTANCE_LABEL } from "../resource/names.ts";
import { memberLabels, objectLabels } from "./labels.ts";

/**
 * The labels and annotations of the objects that outlive their PaxosCluster: the claims, the bootstrap record and the
 * key. They have no owner, unless `storage.whenDeleted` is Delete.
 *
 * Argo CD can mistake an object without an owner for one of its own if the label `app.kubernetes.io/instance` has the
 * name of an Application. If the object is not in the Application's repository either, it is deleted. So these objects
 * name their cluster in another label. The annotations protect them even if somebody adds the label again.
 */
export function keptMetadata(cluster: string): Required<Pick<V1ObjectMeta, "labels" | "annotations">> {
  const { [INSTANCE_LABEL]: _, ...labels } = objectLabels(cluster);
  return {
    labels: { ...labels, [CLUSTER_LABEL]: cluster },
    annotations: {
      "argocd.argoproj.io/sync-options": "Prune=false,Delete=false",
      "argocd.argoproj.io/compare-options": "IgnoreExtraneous",
    },
  };
}

/**
 * Whether a claim still has the label that Argo CD tracks. New claims have it, because Kubernetes copies the
 * StatefulSet's selector onto them.
 */
export function isExposed(cluster: string, { metadata }: KubernetesObject): boolean {
  const { labels = {} } = metadata ?? {};
  const copied = Object.entries(memberLabels(cluster)).every(([name, value]) => labels[name] === value);
  return copied && labels[CLUSTER_LABEL] === undefined;
}

/** The changes that protect an exposed claim, as a merge patch of its metadata. */
export function protection(cluster: string): object {
  const { labels, annotations } = keptMetadata(cluster);
  return { labels: { ...labels, [INSTANCE_LABEL]: null }, annotations };
}
