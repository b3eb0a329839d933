import type { V1CronJob, V1EnvVar, V1Volume, V1VolumeMount } from "@kubernetes/client-node";
import { DEFAULT_BACKUPS, MEMBER_PORT } from "../../base/defaults.ts";
import { clientHost, namesOf } from "../resource/names.ts";
import type { PaxosCluster } from "../resource/paxos-cluster.ts";
import { audienceOf } from "../resource/access.ts";
import { locationIn } from "./backup-place.ts";
import { backupPod } from "./backup-pod.ts";
import { ownedMetadata } from "./owner.ts";

export const CREDENTIALS_MOUNT: Readonly<V1VolumeMount> = {
  name: "synod",
  mountPath: "/var/run/synod",
  readOnly: true,
};
export const CREDENTIALS_ENV: Readonly<V1EnvVar> = { name: "SYNOD_CREDENTIALS", value: CREDENTIALS_MOUNT.mountPath };

/** A member takes at most ten minutes to produce a backup, and the job may make two attempts. */
const DEADLINE_SECONDS = 1_800;
/** How late a backup may begin, such as after an outage of the Kubernetes controllers. */
const LATE_SECONDS = 600;
/** Holds the scratch member's data, and the backup until it is uploaded. */
const SCRATCH_MOUNT = { name: "scratch", mountPath: "/tmp" };

/** The CronJob that saves scheduled backups. Its token allows nothing else. Null if the spec has no schedule. */
export function backupCronJob(cluster: PaxosCluster, assignsUsers = false): V1CronJob | null {
  const { metadata, spec } = cluster;
  if (spec.backup === undefined) return null;
  const { schedule, timeZone, keep = DEFAULT_BACKUPS.keep } = spec.backup;
  const names = namesOf(metadata.name);
  const folder = locationIn(spec.backup, cluster);
  return {
    apiVersion: "batch/v1",
    kind: "CronJob",
    metadata: ownedMetadata(cluster, names.backupCronJob),
    spec: {
      schedule,
      ...(timeZone === undefined ? {} : { timeZone }),
      // Leave the field alone otherwise, so that a person can suspend the backups too.
      ...(spec.replicas === 0 ? { suspend: true } : {}),
      concurrencyPolicy: "Forbid",
      startingDeadlineSeconds: LATE_SECONDS,
      jobTemplate: {
        spec: {
          backoffLimit: 1,
          activeDeadlineSeconds: DEADLINE_SECONDS,
          template: backupPod(cluster, {
            command: "rotate",
            args: [folder, "--keep", String(keep)],
            env: [{ name: "SYNOD_ENDPOINT", value: `https://${clientHost(cluster)}:${MEMBER_PORT}` }, CREDENTIALS_ENV],
            place: spec.backup,
            volumes: [credentialsVolume(metadata.name, metadata.namespace), { name: SCRATCH_MOUNT.name, emptyDir: {} }],
            mounts: [CREDENTIALS_MOUNT, SCRATCH_MOUNT],
            assignsUsers,
          }),
        },
      },
    },
  };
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
