// Members, archiver and jobs share these settings. Their pods comply with the restricted Pod Security Standard.
import type { V1Container, V1ObjectMeta, V1PodSpec, V1ResourceRequirements } from "@kubernetes/client-node";
import { DATA_CLAIM } from "../resource/names.ts";
import type { PaxosCluster } from "../resource/paxos-cluster.ts";

/**
 * The group that owns the volumes. The pods set no user, so the platform may choose any. Kubernetes sets the group on
 * all files at each start, because an earlier pod may have had a different user. There are few files, so this is
 * cheap.
 */
const GROUP = 65_532;
/**
 * The default resource requests. On a busy node, a pod without requests gets so little CPU that it fails its probes. It
 * is also evicted first.
 */
const REQUESTS = { cpu: "100m", memory: "256Mi" };
/**
 * Opts out of service meshes. The NetworkPolicy would block a sidecar from its control plane, so the pod would never be
 * ready.
 */
const OUTSIDE_MESHES = {
  labels: { "sidecar.istio.io/inject": "false", "istio.io/dataplane-mode": "none" },
  annotations: { "linkerd.io/inject": "disabled" },
};
export const KEY_VOLUME = "key";
const POD_NAME = { name: "POD_NAME", valueFrom: { fieldRef: { apiVersion: "v1", fieldPath: "metadata.name" } } };

/** The pod fields that are specific to one kind of pod: a member, the archiver or a job. */
export interface Role extends V1PodSpec, Pick<V1ObjectMeta, "labels" | "annotations"> {}

/**
 * Builds a pod template from the PaxosCluster's settings for all pods and the fields of one kind of pod. If two
 * variables or mounts collide, the one for that kind of pod wins.
 */
export function podTemplate(cluster: PaxosCluster, { labels, annotations, ...role }: Role, assignsUsers: boolean) {
  const { spec } = cluster;
  const { priorityClassName, imagePullSecrets, affinity: { nodeAffinity } = {} } = spec;
  const tolerations = [...(role.tolerations ?? []), ...(spec.tolerations ?? [])];
  const complete = (container: V1Container): V1Container => completeContainer(cluster, container);
  const pod: V1PodSpec = {
    ...role,
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    securityContext: {
      runAsNonRoot: true,
      ...(!assignsUsers && { fsGroup: GROUP }),
      seccompProfile: { type: "RuntimeDefault" },
      ...spec.podSecurityContext,
    },
    containers: role.containers.map(complete),
    ...(role.initContainers && { initContainers: role.initContainers.map(complete) }),
    volumes: [...(role.volumes ?? []), ...(spec.extraVolumes ?? [])],
    nodeSelector: { "kubernetes.io/os": "linux", ...spec.nodeSelector },
    ...(nodeAffinity && { affinity: { ...role.affinity, nodeAffinity } }),
    ...(tolerations.length > 0 && { tolerations }),
    ...(priorityClassName && { priorityClassName }),
    ...(imagePullSecrets && { imagePullSecrets: [...imagePullSecrets] }),
  };
  const metadata: V1ObjectMeta = {
    labels: { ...OUTSIDE_MESHES.labels, ...spec.commonLabels, ...labels },
    annotations: { ...OUTSIDE_MESHES.annotations, ...spec.commonAnnotations, ...annotations },
  };
  return { metadata, spec: pod };
}

function completeContainer(cluster: PaxosCluster, own: V1Container): V1Container {
  const { image, imagePullPolicy, extraEnv, extraEnvFrom, extraVolumeMounts, securityContext } = cluster.spec;
  // Drop `extraVolumeMounts` of the data or key volume from containers that lack that volume, such as the archiver.
  const lacking = [DATA_CLAIM, KEY_VOLUME].filter((name) => !own.volumeMounts?.some((mount) => mount.name === name));
  const mounts = extraVolumeMounts?.filter(({ name }) => !lacking.includes(name));
  return {
    image,
    ...(imagePullPolicy && { imagePullPolicy }),
    // The archiver and jobs default to a member's resources, because they too hold the whole state in memory.
    resources: resourcesOf(cluster),
    ...own,
    env: union("name", [POD_NAME, ...(own.env ?? [])], extraEnv),
    ...(extraEnvFrom && { envFrom: [...extraEnvFrom] }),
    volumeMounts: union("mountPath", own.volumeMounts, mounts),
    // Makes the pod's status show why the program crashed.
    terminationMessagePolicy: "FallbackToLogsOnError",
    securityContext: {
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      runAsNonRoot: true,
      capabilities: { drop: ["ALL"] },
      ...securityContext,
    },
  };
}

function union<T>(key: keyof T, own: readonly T[] = [], extra: readonly T[] = []): T[] {
  return [...own, ...extra.filter((item) => own.every((each) => each[key] !== item[key]))];
}

/** `spec.resources` plus default requests. A resource with a limit gets none: Kubernetes then requests the limit. */
export function resourcesOf({ spec: { resources } }: PaxosCluster): V1ResourceRequirements {
  const defaults = Object.entries(REQUESTS).filter(([name]) => resources?.limits?.[name] === undefined);
  return { ...resources, requests: { ...Object.fromEntries(defaults), ...resources?.requests } };
}
