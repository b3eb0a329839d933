import { asSentence } from "../../base/errors/synod-error.ts";
import type { KubeClient } from "../kube/client.ts";
import { isOutcome, KubeError } from "../kube/kube-error.ts";
import { MANAGER } from "../manifests/labels.ts";
import type { Notice } from "../plan/actions.ts";
import type { Observed } from "../plan/observed.ts";
import { clientNamespacesOf } from "../resource/access.ts";
import { MANAGED_BY_LABEL, sharedConnectName } from "../resource/names.ts";
import type { FileObject, Files } from "./files.ts";
import { contains } from "./stored-objects.ts";

/** The privilege to create the ConfigMap in a namespace that has not asked for it. It uses up that namespace's quota. */
const CREATE_ANYWHERE = "connectConfigMaps";

/**
 * Writes the connect ConfigMap into the other namespaces that the access rules name. Resolves with a notice for each
 * namespace that refuses it. This is not part of the plan, because a missing namespace must not hold up the cluster.
 */
export async function shareConnect(
  client: Pick<KubeClient, "get" | "apply">,
  { cluster, installation }: Pick<Observed, "cluster" | "installation">,
  data: Files | null,
  assertHeld: () => void,
): Promise<readonly Notice[]> {
  const { metadata, spec } = cluster;
  if (data === null || spec.paused === true) return [];
  const { namespace: home = metadata.namespace, allow = [] } = installation ?? {};
  const mayCreate = home === metadata.namespace || allow.includes(CREATE_ANYWHERE);
  const name = sharedConnectName(metadata.name, metadata.namespace);
  const labels = mayCreate ? { ...spec.commonLabels, [MANAGED_BY_LABEL]: MANAGER } : {};
  /** Resolves with the obstacle, or with null. */
  const shareWith = async (namespace: string): Promise<string | null> => {
    const live = await client.get<FileObject>({ kind: "ConfigMap", namespace, name });
    if (contains(live?.data, data)) return null;
    if (live === null && !mayCreate)
      return `That namespace must ask for it with "kubectl -n ${namespace} create configmap ${name}".`;
    if (live !== null && isForeign(live)) return "It exists, and has somebody else's data.";
    assertHeld();
    await client.apply({ apiVersion: "v1", kind: "ConfigMap", metadata: { name, namespace, labels }, data });
    return null;
  };
  const notices: Notice[] = [];
  for (const namespace of clientNamespacesOf(cluster).filter((each) => each !== metadata.namespace)) {
    const obstacle = await shareWith(namespace).catch(describeRefusal);
    if (obstacle === null) continue;
    const message =
      `The controller cannot write the ConfigMap ${name} for clients in the namespace ${namespace}: ` +
      `${obstacle} It keeps trying. See "Connect a pod" in docs/how-to/kubernetes-security.md.`;
    notices.push({ type: "Warning", reason: "SpecUnmet", message });
  }
  return notices;
}

/** A ConfigMap that a client has created keeps its labels. Only the audience shows that the controller filled it. */
function isForeign({ metadata, data = {} }: FileObject): boolean {
  const isOurs =
    metadata?.labels?.[MANAGED_BY_LABEL] === MANAGER || data["audience"]?.startsWith("synod.dev/") === true;
  return !isOurs && Object.keys(data).length > 0;
}

function describeRefusal(error: unknown): string {
  if (!(error instanceof KubeError) || isOutcome(error, "unavailable")) throw error;
  return asSentence(error.serverMessage);
}
