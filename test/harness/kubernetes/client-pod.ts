import type { V1Pod } from "@kubernetes/client-node";
import { sharedConnectName } from "../../../src/controller/resource/names.ts";
import { CREDENTIALS_ENV, CREDENTIALS_MOUNT, credentialsVolume } from "../../../src/controller/manifests/archiver.ts";
import { apply } from "./kubectl.ts";
import type { Place } from "./place.ts";

export interface ClusterName {
  readonly name: string;
  readonly namespace: string;
}

/** Gives a pod the CA and a token for a cluster, as the chart's notes say. */
export function withCredentials(pod: V1Pod, { name, namespace }: ClusterName): V1Pod {
  const { containers = [], volumes = [] } = pod.spec ?? {};
  const mounted = containers.map(({ env = [], volumeMounts = [], ...container }) => ({
    ...container,
    env: [...env, CREDENTIALS_ENV],
    volumeMounts: [...volumeMounts, CREDENTIALS_MOUNT],
  }));
  const volume = credentialsVolume(name, namespace);
  const configMap = volume.projected?.sources?.[0]?.configMap ?? {};
  if (pod.metadata?.namespace !== namespace) configMap.name = sharedConnectName(name, namespace);
  return {
    ...pod,
    spec: { ...pod.spec, containers: mounted, volumes: [...volumes, volume] },
  };
}

/** Runs a command in a pod, and resolves with its output. */
export type Exec = (...command: readonly string[]) => Promise<string>;

/** An idle pod with credentials for a cluster, and its ServiceAccount. Both are named `app`. */
export function clientPod(namespace: string, image: string, cluster: ClusterName): readonly object[] {
  const metadata = { name: "app", namespace };
  const container = {
    name: "main",
    image,
    imagePullPolicy: "IfNotPresent",
    command: ["tini", "--", "sleep", "infinity"],
    env: [{ name: "SYNOD_ENDPOINT", value: `https://${cluster.name}.${cluster.namespace}.svc:7400` }],
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } },
  };
  const securityContext = { runAsNonRoot: true, seccompProfile: { type: "RuntimeDefault" } };
  const spec = { serviceAccountName: "app", securityContext, containers: [container] };
  return [
    { apiVersion: "v1", kind: "ServiceAccount", metadata },
    withCredentials({ apiVersion: "v1", kind: "Pod", metadata, spec }, cluster),
  ];
}

export async function startClientPod(place: Place, image: string, cluster: ClusterName): Promise<Exec> {
  await apply(...clientPod(place.namespace, image, cluster));
  await place.kubectl("wait", "pod/app", "--for=condition=Ready", "--timeout=120s");
  return async (...command) => (await place.kubectl("exec", "app", "--", ...command)).trim();
}
