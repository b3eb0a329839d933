import type { V1EnvVar, V1Volume, V1VolumeMount } from "@kubernetes/client-node";
import type { BackupPlace, BucketSpec, PaxosCluster } from "../resource/paxos-cluster.ts";

export const BACKUPS_PATH = "/var/lib/synod-backups";
const CA_PATH = "/etc/synod/bucket-ca";

/** The variables and volumes that connect a pod to its backups or to the members. */
export interface PodAccess {
  readonly env: readonly V1EnvVar[];
  readonly volumes: readonly V1Volume[];
  readonly mounts: readonly V1VolumeMount[];
}

/**
 * The argument to `synod backup` for a path on the volume or in the bucket. The default is the cluster's own folder. In
 * a bucket, the folder's path includes the namespace: otherwise two clusters of the same name would prune each other's
 * backups.
 */
export function locationIn({ s3 }: BackupPlace, { metadata }: PaxosCluster, path?: string): string {
  if (s3 === undefined) return `${BACKUPS_PATH}/${path ?? metadata.name}`;
  const prefix = (s3.prefix ?? "").split("/").filter((part) => part !== "");
  return `s3://${[s3.bucket, ...prefix, path ?? `${metadata.namespace}/${metadata.name}`].join("/")}`;
}

/** Only the mount is read-only. A read-only claim would not get the pod's group, and could clash with the archiver's. */
export function accessTo({ claimName = "", s3 }: BackupPlace, readOnly: boolean): PodAccess {
  if (s3 !== undefined) return accessToBucket(s3);
  return {
    env: [],
    volumes: [{ name: "backups", persistentVolumeClaim: { claimName } }],
    mounts: [{ name: "backups", mountPath: BACKUPS_PATH, ...(readOnly && { readOnly }) }],
  };
}

function accessToBucket({ endpoint, region, credentialsSecret, caConfigMap }: BucketSpec): PodAccess {
  const env = [
    ...(endpoint === undefined ? [] : [{ name: "AWS_ENDPOINT_URL_S3", value: endpoint }]),
    ...(region === undefined ? [] : [{ name: "AWS_REGION", value: region }]),
    ...(credentialsSecret === undefined ? [] : credentialsIn(credentialsSecret)),
  ];
  if (caConfigMap === undefined) return { env, volumes: [], mounts: [] };
  return {
    env: [...env, { name: "NODE_EXTRA_CA_CERTS", value: `${CA_PATH}/ca.crt` }],
    volumes: [{ name: "bucket-ca", configMap: { name: caConfigMap } }],
    mounts: [{ name: "bucket-ca", mountPath: CA_PATH, readOnly: true }],
  };
}

function credentialsIn(secret: string): V1EnvVar[] {
  return ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"].map((key) => ({
    name: key,
    valueFrom: { secretKeyRef: { name: secret, key } },
  }));
}
