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

/** Temporary space for a full backup until it is uploaded, and for the test restore that verifies it. */
const SCRATCH_MOUNT = { name: "synod-scratch", mountPath: "/tmp" };
/**
 * How long the archiver keeps running after its pod is told to stop. Stopping a cluster or deleting its namespace ends
 * all pods at once, and members still take writes while they hand over. The time also covers the start of the next
 * archiver.
 */
const LINGER_SECONDS = 10;
/** Memory for the archiver's own process, on top of that of the scratch member that verifies a full backup. */
const OWN_MEMORY_MIB = 160;
/**
 * Tolerations that move the archiver off a dead node after 5 s instead of the default five minutes. They must precede
 * the spec's, because Kubernetes uses the first toleration that matches.
 */
const LEAVE_DEAD_NODES = ["unreachable", "not-ready"].map((taint) => ({
  key: `node.kubernetes.io/${taint}`,
  operator: "Exists",
  effect: "NoExecute",
  tolerationSeconds: 5,
}));

/** The Deployment of the archiver, which backs the cluster up continuously. Null without `spec.backup`. */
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
      // Stop the old pod first, because the new one may need its volume or quota. The Recreate strategy would wait
      // forever for a pod on a dead node.
      strategy: { type: "RollingUpdate", rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } },
      template: backupPod(cluster, archiverPod(cluster, spec.backup), assignsUsers),
    },
  };
}

function archiverPod(cluster: PaxosCluster, place: NonNullable<PaxosClusterSpec["backup"]>): BackupPod {
  const { metadata, spec } = cluster;
  const { retention } = place;
  // List each member directly, because the Service is slow to drop one that stops. List the Service too, because it
  // covers the members that a scale-down has yet to remove.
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
