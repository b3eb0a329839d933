import type { V1Deployment, V1Job, V1Pod } from "@kubernetes/client-node";
import { unpackMessage } from "../../base/system/termination-message.ts";
import { rulesOnKubernetes } from "../credentials/restored-access.ts";
import type { KubeClient } from "../kube/client.ts";
import { archiverLabels, backupLabels, textOf } from "../manifests/labels.ts";
import { controllerOf } from "../manifests/owner.ts";
import type { BackupRules, Observed } from "../plan/observed.ts";
import { namesOf } from "../resource/names.ts";
import type { PaxosCluster } from "../resource/paxos-cluster.ts";
import { lastError, unscheduled } from "./observe-objects.ts";

/** How long a pod may wait for its node, its volumes and its image before that is reported. */
const UNSTARTED_MS = 60_000;

/**
 * Reads the pods of a restore before the first start, and those of an archiver that is down. The job leaves the
 * backup's access rules in its termination message, so it needs no rights on the API server.
 */
export async function observeBackupPods(
  client: Pick<KubeClient, "list">,
  cluster: PaxosCluster,
  { objects, statefulSet }: Pick<Observed, "objects" | "statefulSet">,
  nowMs: number,
): Promise<Pick<Observed, "backupRules" | "backupFaults">> {
  const { name, namespace } = cluster.metadata;
  const list = async (labels: Record<string, string>): Promise<readonly V1Pod[]> =>
    (await client.list<V1Pod>({ kind: "Pod", namespace }, { labelSelector: textOf(labels) })).items;
  if (statefulSet !== null) {
    const { spec, status }: V1Deployment = objects.get(`Deployment/${namesOf(name).archiver}`) ?? {};
    const isDown = (status?.readyReplicas ?? 0) < (spec?.replicas ?? 0);
    return isDown ? { backupFaults: { archiver: faultOf(await list(archiverLabels(name)), nowMs) } } : {};
  }
  const job: V1Job | undefined = objects.get(`Job/${namesOf(name).restoreJob}`);
  if (job === undefined || controllerOf(job)?.uid !== cluster.metadata.uid) return {};
  const pods = (await list(backupLabels(name))).filter((pod) => controllerOf(pod)?.uid === job.metadata?.uid);
  if ((job.status?.succeeded ?? 0) === 0)
    return { backupFaults: { restore: faultOf(pods, nowMs) ?? missingPod(job, pods, nowMs) } };
  if (cluster.spec.security?.access !== undefined) return {};
  const container = pods
    .flatMap(({ status }) => status?.containerStatuses ?? [])
    .find((each) => each.name === "backup" && each.state?.terminated?.exitCode === 0);
  return { backupRules: unpackRules(container?.state?.terminated?.message ?? "") };
}

/** A quota or an admission policy refuses the pod. Only the job's events say which. */
function missingPod({ metadata }: V1Job, pods: readonly V1Pod[], nowMs: number): string | undefined {
  if (pods.length > 0 || nowMs - Date.parse(String(metadata?.creationTimestamp)) < UNSTARTED_MS) return undefined;
  return `The job has no pod. "kubectl describe job -n ${metadata?.namespace} ${metadata?.name}" says why.`;
}

/** Why the newest pod fails. The last error stays during the next attempt, so that the status does not flap. */
function faultOf(pods: readonly V1Pod[], nowMs: number): string | undefined {
  const ageMs = ({ metadata }: V1Pod): number => nowMs - Date.parse(String(metadata?.creationTimestamp));
  const [pod] = pods.toSorted((one, other) => ageMs(one) - ageMs(other));
  if (pod === undefined || pod.metadata?.deletionTimestamp !== undefined) return undefined;
  const { metadata, status } = pod;
  const containers = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
  const crash = containers
    .flatMap(({ state, lastState }) => state?.terminated ?? lastState?.terminated ?? [])
    .find(({ exitCode }) => exitCode !== 0);
  const see = `"kubectl describe pod -n ${metadata?.namespace} ${metadata?.name}" says more.`;
  if (crash !== undefined)
    return lastError(crash.message ?? "") ?? `The pod ended with exit code ${crash.exitCode} (${crash.reason}). ${see}`;
  if (status?.phase !== "Pending" || ageMs(pod) < UNSTARTED_MS) return undefined;
  return unscheduled(status)?.message ?? `The pod does not start. ${see}`;
}

/** Reads what `synod backup restore --rules-to` wrote. */
function unpackRules(message: string): BackupRules {
  try {
    const rules = unpackMessage(message);
    return rules === null ? "none" : rulesOnKubernetes(rules);
  } catch {
    return "unreadable";
  }
}
