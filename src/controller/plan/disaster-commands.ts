// The commands that conditions name, in quotes and ready to paste.
import { namesArchive, type PaxosCluster } from "../resource/paxos-cluster.ts";
import type { Recovery } from "../resource/recovery.ts";

export function recoverCommand({ metadata }: PaxosCluster): string {
  return `"synod recover --kubernetes ${metadata.name} -n ${metadata.namespace}"`;
}

/** The command that restores the latest state in the cluster's archive or, with `source`, `spec.restoreFrom`. */
export function restoreCommand({ metadata }: PaxosCluster, source?: "restoreFrom"): string {
  const flag = source === undefined ? "" : ` --source ${source}`;
  return `"synod backup restore --kubernetes ${metadata.name} -n ${metadata.namespace}${flag}"`;
}

/** How to restore a backup, as a sentence. A spec that names no archive needs one more step. */
export function restoreAdvice(cluster: PaxosCluster): string {
  const first = namesArchive(cluster.spec)
    ? "To restore a backup,"
    : "If you have a backup, name it in spec.restoreFrom, and";
  return `${first} run ${restoreCommand(cluster)}.`;
}

/** The command that continues an interrupted recovery. */
export function repeatCommand({ metadata }: PaxosCluster, { command }: Recovery): string {
  return `"synod ${command} --kubernetes ${metadata.name} -n ${metadata.namespace}"`;
}
