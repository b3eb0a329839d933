import type { V1Affinity, V1Container, V1PodTemplateSpec, V1Volume, V1VolumeMount } from "@kubernetes/client-node";
import { namesOf } from "../resource/names.ts";
import type { BackupPlace, PaxosCluster } from "../resource/paxos-cluster.ts";
import { accessTo } from "./backup-place.ts";
import { backupLabels } from "./labels.ts";
import { OUTSIDE_MESHES } from "./outside-meshes.ts";
import { containerSecurity, imageOf, podSecurity, whereImageRuns, resourcesOf } from "./pod-parts.ts";

export interface BackupPod {
  /** Only the archiver may write to the archive. */
  readonly archives?: true;
  readonly args: readonly string[];
  readonly env?: V1Container["env"];
  readonly restartPolicy: "Always" | "OnFailure" | "Never";
  readonly resources?: V1Container["resources"];
  readonly labels?: Readonly<Record<string, string>>;
  readonly lifecycle?: V1Container["lifecycle"];
  /** Undefined for a pod that needs no archive. */
  readonly place: BackupPlace | undefined;
  /** Additional volumes, and where to mount them. */
  readonly volumes: readonly V1Volume[];
  readonly mounts: readonly V1VolumeMount[];
  readonly assignsUsers: boolean;
}

/** The template of a pod that archives a cluster, or runs a job. */
export function backupPod(cluster: PaxosCluster, pod: BackupPod): V1PodTemplateSpec {
  const { metadata, spec } = cluster;
  const { args, env = [], lifecycle, volumes, mounts, assignsUsers } = pod;
  const { nodeAffinity } = spec.affinity ?? {};
  const place =
    pod.place === undefined ? { env: [], volumes: [], mounts: [] } : accessTo(pod.place, pod.archives !== true);
  const sharing = sharingOf(pod.place ?? {});
  return {
    metadata: {
      labels: {
        ...OUTSIDE_MESHES.labels,
        ...spec.commonLabels,
        ...backupLabels(metadata.name),
        ...pod.labels,
        ...sharing?.labels,
      },
      annotations: { ...OUTSIDE_MESHES.annotations, ...spec.commonAnnotations },
    },
    spec: {
      restartPolicy: pod.restartPolicy,
      serviceAccountName: namesOf(metadata.name)[pod.place === undefined ? "serviceAccount" : "backupServiceAccount"],
      automountServiceAccountToken: false,
      enableServiceLinks: false,
      securityContext: podSecurity(cluster, assignsUsers),
      containers: [
        {
          name: "backup",
          ...imageOf(cluster),
          args: [...args],
          env: [...env, ...place.env],
          ...(lifecycle && { lifecycle }),
          // Like a member, this container holds the whole state in memory.
          resources: pod.resources ?? resourcesOf(cluster),
          terminationMessagePolicy: "FallbackToLogsOnError",
          securityContext: containerSecurity(cluster),
          volumeMounts: [...mounts, ...place.mounts],
        },
      ],
      volumes: [...volumes, ...place.volumes],
      ...whereImageRuns(cluster),
      affinity: {
        ...sharing?.affinity,
        // A restore decides where the first member's volume is created, so that member must be able to run there.
        ...(nodeAffinity && { nodeAffinity }),
      },
    },
  };
}

/**
 * An archiver never releases its claim, and ReadWriteOnce allows only one node. So all pods that use a claim prefer the
 * same node. They do not require it, because other volumes allow any node.
 */
function sharingOf({ claimName }: BackupPlace): { labels: Record<string, string>; affinity: V1Affinity } | null {
  if (claimName === undefined) return null;
  // The value of a label is shorter than a name, and must end with a letter or digit.
  const labels = { "synod.dev/archive-claim": claimName.slice(0, 63).replace(/[-.]+$/, "") };
  const podAffinityTerm = { labelSelector: { matchLabels: labels }, topologyKey: "kubernetes.io/hostname" };
  return {
    labels,
    affinity: { podAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm }] } },
  };
}
