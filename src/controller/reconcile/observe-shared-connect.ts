import { asSentence } from "../../base/errors/synod-error.ts";
import type { FileObject, Files } from "../credentials/files.ts";
import { contains } from "../credentials/stored-objects.ts";
import type { KubeClient } from "../kube/client.ts";
import { isOutcome, KubeError } from "../kube/kube-error.ts";
import { MANAGER } from "../manifests/labels.ts";
import type { SharedConnect } from "../plan/observed.ts";
import { clientNamespacesOf } from "../resource/access.ts";
import { MANAGED_BY_LABEL, sharedConnectName } from "../resource/names.ts";
import type { PaxosCluster } from "../resource/paxos-cluster.ts";

/** Compares `data` with the copy of the connect ConfigMap in each other namespace that the access rules name. */
export async function observeSharedConnect(
  client: Pick<KubeClient, "get">,
  cluster: PaxosCluster,
  data: Files,
): Promise<SharedConnect> {
  const name = sharedConnectName(cluster.metadata.name, cluster.metadata.namespace);
  const outdated = [];
  for (const namespace of clientNamespacesOf(cluster).filter((each) => each !== cluster.metadata.namespace)) {
    try {
      const live = await client.get<FileObject>({ kind: "ConfigMap", namespace, name });
      const obstacle = live !== null && isForeign(live) ? "It exists, and has somebody else's data." : null;
      if (!contains(live?.data, data)) outdated.push({ namespace, exists: live !== null, obstacle });
    } catch (error) {
      if (!(error instanceof KubeError) || isOutcome(error, "unavailable")) throw error;
      outdated.push({ namespace, exists: false, obstacle: asSentence(error.serverMessage) });
    }
  }
  return { data, outdated };
}

/**
 * Whether a ConfigMap holds somebody else's data. One that a client created lacks our label, so its `audience` entry is
 * the only sign that the controller filled it.
 */
function isForeign({ metadata, data = {} }: FileObject): boolean {
  const isOurs =
    metadata?.labels?.[MANAGED_BY_LABEL] === MANAGER || data["audience"]?.startsWith("synod.dev/") === true;
  return !isOurs && Object.keys(data).length > 0;
}
