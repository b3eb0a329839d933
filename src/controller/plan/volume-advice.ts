// Advice for two quirks of volume provisioners. They may keep the directory of a deleted claim, or make one that only
// root can write. minikube does both.
import { asSentence } from "../../base/errors/synod-error.ts";
import { BACKUPS_PATH } from "../manifests/backup-place.ts";
import { selectorText } from "../manifests/labels.ts";
import { DATA_MOUNT } from "../manifests/member-container.ts";
import { CLUSTER_LABEL, DATA_CLAIM } from "../resource/names.ts";
import type { BackupPlace, PaxosCluster } from "../resource/paxos-cluster.ts";

const IMAGE_USER = 65_532;

/**
 * The command that deletes the files of a running member. The first `rm` fails if the member creates a file meanwhile.
 * But it has then deleted the lock file, and without that the member creates no more.
 */
export function removeCommand(path: string): string {
  return `sh -c 'rm -rf ${path} 2>/dev/null || { sleep 1; rm -rf ${path}; }'`;
}

/**
 * The shell command that deletes a cluster with its data. It empties the volumes first, because some provisioners keep
 * the files of a deleted claim. The chart's README has the same command.
 */
export function deleteCommand({ metadata: { name, namespace } }: PaxosCluster): string {
  const kubectl = `kubectl -n ${namespace}`;
  return (
    `${kubectl} get pod -o name -l ${selectorText(name)} | ` +
    `xargs -I{} ${kubectl} exec {} -- ${removeCommand(`${DATA_MOUNT.mountPath}/*`)}; ` +
    `${kubectl} delete synod/${name} --ignore-not-found; ${kubectl} delete pvc,secret,configmap,pod -l ${CLUSTER_LABEL}=${name}`
  );
}

export function startAfresh(cluster: PaxosCluster): string {
  return `To delete all data and start afresh, run "${deleteCommand(cluster)}", and install again.`;
}

/** Appends the cause and the fix to a pod's error, if that error is EACCES on the data volume or the backup volume. */
export function withVolumeCure(
  error: string,
  { metadata, spec }: PaxosCluster,
  backups: BackupPlace | undefined = spec.backup,
): string {
  const path = /EACCES[^']*'([^']+)'/.exec(error)?.[1];
  const isIn = (mount: string): boolean => `${path}/`.startsWith(`${mount}/`);
  const claim = isIn(DATA_MOUNT.mountPath)
    ? `${DATA_CLAIM}-${metadata.name}-?`
    : isIn(BACKUPS_PATH) && backups?.claimName;
  if (!claim) return asSentence(error);
  const user = spec.securityContext?.runAsUser ?? spec.podSecurityContext?.runAsUser ?? IMAGE_USER;
  return (
    `${asSentence(error)} The volume belongs to another user, and its storage ignores fsGroup. Change the owner of ` +
    `the directory that "kubectl describe pv" names. On minikube, run "minikube ssh 'sudo chown -R ${user} ` +
    `/tmp/hostpath-provisioner/${metadata.namespace}/${claim}'".`
  );
}
