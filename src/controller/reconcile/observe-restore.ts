import { gunzipSync } from "node:zlib";
import type { V1Job, V1Pod } from "@kubernetes/client-node";
import { parseAccessFile } from "../../security/access/access-file.ts";
import type { KubeClient } from "../kube/client.ts";
import { backupLabels, textOf } from "../manifests/labels.ts";
import { belonging } from "../manifests/owner.ts";
import type { BackupRules, Observed } from "../plan/observed.ts";
import { namesOf } from "../resource/names.ts";
import type { PaxosCluster } from "../resource/paxos-cluster.ts";

const MAX_RULES_BYTES = 256 * 1024;

/**
 * Reads the access rules of a backup that was just restored. The job leaves them in its termination message, so it
 * needs no rights on the API server. Undefined at any other time, and if the spec has its own rules.
 */
export async function observeBackupRules(
  client: Pick<KubeClient, "list">,
  cluster: PaxosCluster,
  { objects, statefulSet }: Pick<Observed, "objects" | "statefulSet">,
): Promise<BackupRules | undefined> {
  const { name, namespace } = cluster.metadata;
  const job = objects.get(`Job/${namesOf(name).restoreJob}`) as V1Job | undefined;
  if (statefulSet !== null || cluster.spec.security?.access !== undefined || job === undefined) return undefined;
  if (belonging(cluster, job) !== "ours" || (job.status?.succeeded ?? 0) === 0) return undefined;
  const pods = await client.list<V1Pod>({ kind: "Pod", namespace }, { labelSelector: textOf(backupLabels(name)) });
  const container = pods.items
    .filter(({ metadata }) => metadata?.ownerReferences?.some(({ uid }) => uid === job.metadata?.uid))
    .flatMap(({ status }) => status?.containerStatuses ?? [])
    .find((each) => each.name === "backup" && each.state?.terminated?.exitCode === 0);
  return unpackRules(container?.state?.terminated?.message ?? "");
}

/** Reads what `synod backup restore --rules-to` wrote. */
function unpackRules(message: string): BackupRules {
  try {
    const json = gunzipSync(Buffer.from(message, "base64"), { maxOutputLength: MAX_RULES_BYTES });
    const rules: unknown = JSON.parse(json.toString());
    if (rules === null) return "none";
    const file = parseAccessFile(JSON.stringify({ clients: "Require", rules }));
    // Clusters on Kubernetes have no static tokens.
    return file.rules.filter((rule) => !("token" in rule));
  } catch {
    return "unreadable";
  }
}
