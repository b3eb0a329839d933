import type { V1EnvVar, V1Volume, V1VolumeMount } from "@kubernetes/client-node";
import type { BackupPlace, BucketSpec, PaxosCluster } from "../resource/paxos-cluster.ts";

export const BACKUPS_PATH = "/var/lib/synod-backups";
const BUCKET_MOUNT = { name: "synod-bucket", mountPath: "/etc/synod/bucket", readOnly: true };

/** The variables and volumes that connect a pod to its backups or to the members. */
export interface PodAccess {
  readonly env: readonly V1EnvVar[];
  readonly volumes: readonly V1Volume[];
  readonly mounts: readonly V1VolumeMount[];
}

/**
 * The argument to `synod backup` for a path on the volume or in the bucket. The default is the cluster's own directory.
 * In a bucket, the directory's path includes the namespace: otherwise two clusters of the same name would prune each
 * other's backups.
 */
export function locationIn({ s3 }: BackupPlace, { metadata }: PaxosCluster, path?: string): string {
  if (s3 === undefined) return `${BACKUPS_PATH}/${path ?? metadata.name}`;
  const prefix = (s3.prefix ?? "").split("/").filter((part) => part !== "");
  return `s3://${[s3.bucket, ...prefix, path ?? `${metadata.namespace}/${metadata.name}`].join("/")}`;
}

/**
 * The volumes and variables that connect a pod to the archive. `readOnly` is set on the mount only: a read-only claim
 * would not get the pod's fsGroup, and could clash with the archiver's writable use of it.
 */
export function accessTo({ claimName = "", s3 }: BackupPlace, readOnly: boolean): PodAccess {
  if (s3 !== undefined) return accessToBucket(s3);
  return {
    env: [],
    volumes: [{ name: "synod-backups", persistentVolumeClaim: { claimName } }],
    mounts: [{ name: "synod-backups", mountPath: BACKUPS_PATH, ...(readOnly && { readOnly }) }],
  };
}

/**
 * Mounts the S3 credentials as files, which the kubelet keeps up to date. Environment variables would need a restart.
 */
function accessToBucket({ endpoint, region, credentialsSecret, caConfigMap }: BucketSpec): PodAccess {
  const files = (name: string, ...keys: string[]) => ({ name, items: keys.map((key) => ({ key, path: key })) });
  const sources = [
    ...(credentialsSecret ? [{ secret: files(credentialsSecret, "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY") }] : []),
    ...(caConfigMap ? [{ configMap: files(caConfigMap, "ca.crt") }] : []),
  ];
  const env = [
    ...(endpoint === undefined ? [] : [{ name: "AWS_ENDPOINT_URL_S3", value: endpoint }]),
    ...(region === undefined ? [] : [{ name: "AWS_REGION", value: region }]),
    // With its own keys, a pod needs nothing from EC2's metadata service. The SDK would ask it for the node's region.
    ...(credentialsSecret ? [{ name: "AWS_EC2_METADATA_DISABLED", value: "true" }] : []),
  ];
  if (sources.length === 0) return { env, volumes: [], mounts: [] };
  return {
    env: [...env, { name: "SYNOD_BUCKET_CREDENTIALS", value: BUCKET_MOUNT.mountPath }],
    volumes: [{ name: BUCKET_MOUNT.name, projected: { sources } }],
    mounts: [BUCKET_MOUNT],
  };
}
