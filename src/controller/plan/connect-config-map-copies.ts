// Copies of the connect ConfigMap, which give clients in other namespaces the cluster's URL and CA.
import { MANAGER } from "../manifests/labels.ts";
import { MANAGED_BY_LABEL, sharedConnectName } from "../resource/names.ts";
import type { PaxosCluster } from "../resource/paxos-cluster.ts";
import type { Action, Notice, Plan } from "./actions.ts";
import type { Observed } from "./observed.ts";

/** The privilege to create the ConfigMap in a namespace that has not asked for it. It uses up that namespace's quota. */
const CREATE_ANYWHERE = "connectConfigMaps";

/** An action for each copy that the controller may write, and a notice for each other one. */
export function planSharedConnect({
  cluster,
  installation,
  sharedConnect,
}: Observed): Pick<Plan, "actions" | "notices"> {
  const { metadata, spec } = cluster;
  const { data, outdated = [] } = sharedConnect ?? {};
  const { namespace: home = metadata.namespace, allow = [] } = installation ?? {};
  const mayCreate = home === metadata.namespace || allow.includes(CREATE_ANYWHERE);
  const name = sharedConnectName(metadata.name, metadata.namespace);
  const labels = mayCreate ? { ...spec.commonLabels, [MANAGED_BY_LABEL]: MANAGER } : {};
  const actions: Action[] = [];
  const notices: Notice[] = [];
  for (const { namespace, exists, obstacle } of outdated) {
    const ask = `That namespace must ask for it with "kubectl -n ${namespace} create configmap ${name}".`;
    const refusal = obstacle ?? (exists || mayCreate ? null : ask);
    const object = { apiVersion: "v1", kind: "ConfigMap", metadata: { name, namespace, labels }, data };
    if (refusal === null) actions.push({ type: "shareConnect", namespace, object });
    else notices.push(cannotShare(cluster, namespace, refusal));
  }
  return { actions, notices };
}

/** The warning that a namespace has no current copy. `obstacle` is a sentence that says why. */
export function cannotShare({ metadata }: PaxosCluster, namespace: string, obstacle: string): Notice {
  const message =
    `The controller cannot write the ConfigMap ${sharedConnectName(metadata.name, metadata.namespace)} for clients in ` +
    `the namespace ${namespace}: ${obstacle} It keeps trying. See "Connect a pod" in docs/how-to/kubernetes-security.md.`;
  return { type: "Warning", reason: "SpecUnmet", message };
}
