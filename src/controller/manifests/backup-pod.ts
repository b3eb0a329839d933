import type { V1Affinity, V1Container } from "@kubernetes/client-node";
import { namesOf } from "../resource/names.ts";
import type { BackupPlace, PaxosCluster } from "../resource/paxos-cluster.ts";
import { accessTo } from "./backup-place.ts";
import { backupLabels } from "./labels.ts";
import { podTemplate, type Role } from "./pod-template.ts";

export interface BackupPod extends Omit<Role, "containers"> {
  /** Set for the archiver's pod. All other pods mount the archive read-only. */
  readonly archives?: true;
  /** Undefined for a pod that needs no archive. */
  readonly place: BackupPlace | undefined;
  readonly container: Omit<V1Container, "name">;
}

/** The template of a pod that archives a cluster, or runs a job. */
export function backupPod(cluster: PaxosCluster, pod: BackupPod, assignsUsers: boolean) {
  const { name } = cluster.metadata;
  const { archives, place, container, volumes = [], ...own } = pod;
  const access = place === undefined ? { env: [], volumes: [], mounts: [] } : accessTo(place, archives !== true);
  const env = [...(container.env ?? []), ...access.env];
  const volumeMounts = [...(container.volumeMounts ?? []), ...access.mounts];
  const sharing = sharingOf(place ?? {});
  const role = {
    ...own,
    ...sharing,
    labels: { ...backupLabels(name), ...own.labels, ...sharing?.labels },
    serviceAccountName: namesOf(name)[place === undefined ? "serviceAccount" : "backupServiceAccount"],
    containers: [{ name: "backup", ...container, env, volumeMounts }],
    volumes: [...volumes, ...access.volumes],
  };
  return podTemplate(cluster, role, assignsUsers);
}

/**
 * The label and affinity that draw all pods with the archive's claim to one node, because the archiver keeps it mounted
 * and ReadWriteOnce allows only one node. The affinity is only preferred, because other access modes allow any node.
 */
function sharingOf({ claimName }: BackupPlace): { labels: Record<string, string>; affinity: V1Affinity } | null {
  if (claimName === undefined) return null;
  // Shorten the claim's name to a valid label value: at most 63 characters, ending with a letter or digit.
  const labels = { "synod.dev/archive-claim": claimName.slice(0, 63).replace(/[-.]+$/, "") };
  const podAffinityTerm = { labelSelector: { matchLabels: labels }, topologyKey: "kubernetes.io/hostname" };
  return {
    labels,
    affinity: { podAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm }] } },
  };
}
