import type { V1Deployment, V1EnvVar, V1ResourceRequirements, V1Volume, V1VolumeMount } from "@kubernetes/client-node";
import { MEMBER_PORT } from "../../base/defaults.ts";
import { ARCHIVE_NAME, clientHost, memberAddress, namesOf } from "../resource/names.ts";
import type { PaxosCluster, PaxosClusterSpec } from "../resource/paxos-cluster.ts";
import { audienceOf } from "../resource/access.ts";
import { locationIn } from "./backup-place.ts";
import { type BackupPod, backupPod } from "./backup-pod.ts";
import { archiverLabels } from "./labels.ts";
import { ownedMetadata } from "./owner.ts";
import { resourcesOf } from "./pod-template.ts";
import { quantity } from "./quantity.ts";
import type { Given } from "./stateful-set.ts";

export const CREDENTIALS_MOUNT: Readonly<V1VolumeMount> = {
  name: "synod",
  mountPath: "/var/run/synod",
  readOnly: true,
};
export const CREDENTIALS_ENV: Readonly<V1EnvVar> = { name: "SYNOD_CREDENTIALS", value: CREDENTIALS_MOUNT.mountPath };

/** Holds the scratch member's data, and a full backup until it is uploaded. */
const SCRATCH_MOUNT = { name: "synod-scratch", mountPath: "/tmp" };
/**
 * A stop or a deleted namespace ends all pods at once, and members take writes while they hand over. So the archiver
 * goes on for this long. That also covers the start of its successor.
 */
const LINGER_SECONDS = 10;
/** The archiver's own process runs beside the scratch member that checks a full backup. */
const OWN_MEMORY_MIB = 160;
/** Kubernetes would leave the archiver on a dead node for five minutes. It obeys the first toleration that matches. */
const LEAVE_DEAD_NODES = ["unreachable", "not-ready"].map((taint) => ({
  key: `node.kubernetes.io/${taint}`,
  operator: "Exists",
  effect: "NoExecute",
  tolerationSeconds: 5,
}));

/** The Deployment that archives the cluster. Its token allows nothing else. Null without `spec.backup`. */
export function archiver(
  cluster: PaxosCluster,
  { assignsUsers = false, archives = true }: Given = {},
): V1Deployment | null {
  const { metadata, spec } = cluster;
  if (spec.backup === undefined) return null;
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: ownedMetadata(cluster, namesOf(metadata.name).archiver),
    spec: {
      replicas: archives ? 1 : 0,
      revisionHistoryLimit: 0,
      selector: { matchLabels: archiverLabels(metadata.name) },
      // A new pod may need the old one's volume or quota. Recreate would wait forever for a pod on a dead node.
      strategy: { type: "RollingUpdate", rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } },
      template: backupPod(cluster, archiverPod(cluster, spec.backup), assignsUsers),
    },
  };
}

function archiverPod(cluster: PaxosCluster, place: NonNullable<PaxosClusterSpec["backup"]>): BackupPod {
  const { metadata, spec } = cluster;
  const { retention } = place;
  // The Service is slow to follow a member that ends, but it covers those that a smaller size has yet to remove.
  const members = Array.from({ length: spec.replicas }, (_, ordinal) => memberAddress(cluster, ordinal));
  const endpoints = [...members, `${clientHost(cluster)}:${MEMBER_PORT}`].map((address) => `https://${address}`);
  return {
    archives: true,
    place,
    labels: archiverLabels(metadata.name),
    tolerations: LEAVE_DEAD_NODES,
    volumes: [credentialsVolume(metadata.name, metadata.namespace), { name: SCRATCH_MOUNT.name, emptyDir: {} }],
    container: {
      args: ["backup", "run", locationIn(place, cluster), ...(retention ? ["--retention", retention] : [])],
      env: [
        { name: "SYNOD_ENDPOINT", value: endpoints.join(",") },
        { name: "SYNOD_ARCHIVE_NAME", value: ARCHIVE_NAME },
        CREDENTIALS_ENV,
      ],
      resources: archiverResources(cluster),
      lifecycle: { preStop: { sleep: { seconds: LINGER_SECONDS } } },
      volumeMounts: [CREDENTIALS_MOUNT, SCRATCH_MOUNT],
    },
  };
}

function archiverResources(cluster: PaxosCluster): V1ResourceRequirements {
  const resources = resourcesOf(cluster);
  const limit = quantity(resources.limits?.["memory"] ?? "");
  if (limit === null) return resources;
  return { ...resources, limits: { ...resources.limits, memory: `${Math.ceil(limit / 2 ** 20) + OWN_MEMORY_MIB}Mi` } };
}

/**
 * A client's credentials volume: the cluster's CA, and a token for this cluster only. The kubelet keeps both up to
 * date.
 */
export function credentialsVolume(cluster: string, namespace: string): V1Volume {
  return {
    name: CREDENTIALS_MOUNT.name,
    projected: {
      sources: [
        { configMap: { name: namesOf(cluster).connectConfigMap } },
        { serviceAccountToken: { audience: audienceOf(cluster, namespace), path: "token" } },
      ],
    },
  };
}
