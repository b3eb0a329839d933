import type { V1Container, V1PodTemplateSpec, V1Volume, V1VolumeMount } from "@kubernetes/client-node";
import { namesOf } from "../resource/names.ts";
import type { BackupPlace, PaxosCluster } from "../resource/paxos-cluster.ts";
import { accessTo } from "./backup-place.ts";
import { backupLabels } from "./labels.ts";
import { OUTSIDE_MESHES } from "./outside-meshes.ts";
import { containerSecurity, imageOf, podSecurity, whereImageRuns, resourcesOf } from "./pod-parts.ts";

export interface BackupPod {
  readonly command: "rotate" | "restore";
  /** The arguments of `synod backup rotate` or `synod backup restore`. */
  readonly args: readonly string[];
  readonly env?: V1Container["env"];
  readonly place: BackupPlace;
  /** Additional volumes, and where to mount them. */
  readonly volumes: readonly V1Volume[];
  readonly mounts: readonly V1VolumeMount[];
  readonly assignsUsers: boolean;
}

/** The template of a pod that saves or restores a backup. */
export function backupPod(cluster: PaxosCluster, pod: BackupPod): V1PodTemplateSpec {
  const { metadata, spec } = cluster;
  const { command, args, env = [], volumes, mounts, assignsUsers } = pod;
  const { nodeAffinity } = spec.affinity ?? {};
  const place = accessTo(pod.place);
  return {
    metadata: {
      labels: { ...OUTSIDE_MESHES.labels, ...spec.commonLabels, ...backupLabels(metadata.name) },
      annotations: { ...OUTSIDE_MESHES.annotations, ...spec.commonAnnotations },
    },
    spec: {
      // Keep a failed pod, so that its log can be read.
      restartPolicy: "Never",
      serviceAccountName: namesOf(metadata.name).backupServiceAccount,
      automountServiceAccountToken: false,
      enableServiceLinks: false,
      securityContext: podSecurity(cluster, assignsUsers),
      containers: [
        {
          name: "backup",
          ...imageOf(cluster),
          args: ["backup", command, ...args],
          env: [...env, ...place.env],
          // Like a member, this container holds the whole state in memory.
          resources: resourcesOf(cluster),
          terminationMessagePolicy: "FallbackToLogsOnError",
          securityContext: containerSecurity(cluster),
          volumeMounts: [...mounts, ...place.mounts],
        },
      ],
      volumes: [...volumes, ...place.volumes],
      ...whereImageRuns(cluster),
      // This pod decides where the first member's volume is created, so that member must be able to run there.
      ...(command === "restore" && nodeAffinity !== undefined ? { affinity: { nodeAffinity } } : {}),
    },
  };
}
