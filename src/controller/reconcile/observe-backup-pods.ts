import type { V1Deployment, V1Job, V1Pod } from "@kubernetes/client-node";
import type { RestoreReport } from "../../backup/jobs/tasks.ts";
import { asSentence } from "../../base/errors/synod-error.ts";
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

/** Reads the pods of a restore before the first start, and those of an archiver that is down. */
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
  return { backupRules: rulesIn(pods.map(outcomeOf).find(({ report }) => report !== undefined)?.report) };
}

/** A quota or an admission policy refuses the pod. Only the job's events say which. */
function missingPod({ metadata }: V1Job, pods: readonly V1Pod[], nowMs: number): string | undefined {
  if (pods.length > 0 || nowMs - Date.parse(String(metadata?.creationTimestamp)) < UNSTARTED_MS) return undefined;
  return `The job has no pod. "kubectl describe job -n ${metadata?.namespace} ${metadata?.name}" says why.`;
}

/** Why the newest pod fails. */
function faultOf(pods: readonly V1Pod[], nowMs: number): string | undefined {
  const ageMs = ({ metadata }: V1Pod): number => nowMs - Date.parse(String(metadata?.creationTimestamp));
  const [pod] = pods.toSorted((one, other) => ageMs(one) - ageMs(other));
  if (pod === undefined || pod.metadata?.deletionTimestamp !== undefined) return undefined;
  const { error, crash, obstacle = "The pod does not start." } = outcomeOf(pod);
  const fault = crash ?? (pod.status?.phase === "Pending" && ageMs(pod) >= UNSTARTED_MS ? obstacle : undefined);
  const see = `"kubectl describe pod -n ${pod.metadata?.namespace} ${pod.metadata?.name}" says more.`;
  return error ?? (fault && `${asSentence(fault)} ${see}`);
}

/**
 * Reads the pod of a job or an archiver: its packed report, synod's error, how it crashed, or what keeps it from
 * running. A failure stays during the next attempt, so that a status does not flap.
 */
export function outcomeOf({ status }: V1Pod): Record<"report" | "error" | "crash" | "obstacle", string | undefined> {
  const containers = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
  const { terminated, waiting } = containers.find(({ name }) => name === "backup")?.state ?? {};
  const failed = containers
    .flatMap(({ state, lastState }) => state?.terminated ?? lastState?.terminated ?? [])
    .find(({ exitCode }) => exitCode !== 0);
  return {
    report: terminated?.exitCode === 0 ? terminated.message : undefined,
    error: lastError(failed?.message ?? ""),
    crash: failed && `The pod ended with exit code ${failed.exitCode} (${failed.reason}).`,
    obstacle: waiting?.message ?? status?.message ?? unscheduled(status)?.message,
  };
}

function rulesIn(report = ""): BackupRules {
  try {
    const { rules } = unpackMessage(report) as RestoreReport;
    return rules === undefined ? "none" : rulesOnKubernetes(rules);
  } catch {
    return "unreadable";
  }
}
