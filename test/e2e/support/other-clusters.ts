import type { KubernetesListObject, V1Namespace } from "@kubernetes/client-node";
import type { PaxosCluster } from "../../../src/controller/resource/paxos-cluster.ts";
import { Api } from "../../harness/kubernetes/api.ts";

/**
 * Existing PaxosClusters as "namespace/name", except those in namespaces that are being deleted. A test with a
 * controller for all namespaces must not run beside them, because it would manage them, too.
 */
export async function otherClusters(): Promise<readonly string[]> {
  const api = new Api();
  const clusters = await api.find<KubernetesListObject<PaxosCluster>>("/apis/synod.dev/v1alpha1/paxosclusters");
  const { items: namespaces } = await api.json<KubernetesListObject<V1Namespace>>("/api/v1/namespaces");
  api.close();
  const staying = new Set(
    namespaces.filter(({ status }) => status?.phase !== "Terminating").map(({ metadata }) => metadata?.name),
  );
  return (clusters?.items ?? [])
    .filter(({ metadata }) => staying.has(metadata.namespace))
    .map(({ metadata }) => `${metadata.namespace}/${metadata.name}`);
}
