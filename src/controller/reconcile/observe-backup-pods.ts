import type { V1Deployment, V1Job, V1Pod } from "@kubernetes/client-node";
import type { RestoreReport } from "../backup-jobs/tasks.ts";
import { asSentence } from "../../base/errors/synod-error.ts";
import { unpackMessage } from "../../base/system/termination-message.ts";
import { rulesOnKubernetes } from "../credentials/restored-access.ts";
import type { KubeClient } from "../kube/client.ts";
import { archiverLabels, backupLabels, textOf } from "../manifests/labels.ts";
import { controllerOf } from "../manifests/owner.ts";
import type { BackupRules, Observed } from "../plan/observed.ts";
import { namesOf } from "../resource/names.ts";
import type { PaxosCluster } from "../resource/paxos-cluster.ts";
import { lastError, UNBOUND_VOLUME, unscheduled } from "./observe-objects.ts";
import { reportOn, type Subject } from "./observe-reports.ts";

/** How long a pod may fail to get its node, its volumes or its image before that is reported. */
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
  const failureOf: FailureOf = async (subject) => {
    const report = await reportOn(client, namespace, subject);
    return report?.failed ? report.note : undefined;
  };
  if (statefulSet !== null) {
    const { spec, status }: V1Deployment = objects.get(`Deployment/${namesOf(name).archiver}`) ?? {};
    const isDown = (status?.readyReplicas ?? 0) < (spec?.replicas ?? 0);
    return isDown
      ? { backupFaults: { archiver: await faultOf(await list(archiverLabels(name)), nowMs, failureOf) } }
      : {};
  }
  const job: V1Job | undefined = objects.get(`Job/${namesOf(name).restoreJob}`);
  if (job === undefined || controllerOf(job)?.uid !== cluster.metadata.uid) return {};
  const pods = (await list(backupLabels(name))).filter((pod) => controllerOf(pod)?.uid === job.metadata?.uid);
  if ((job.status?.succeeded ?? 0) === 0) {
    // If the job still has no pod, read its Events: only they show that a quota or an admission policy refuses one.
    const refused = pods.length === 0 && nowMs - Date.parse(String(job.metadata?.creationTimestamp)) >= UNSTARTED_MS;
    const subject = ["Job", namesOf(name).restoreJob, job.metadata?.uid] as const;
    return { backupFaults: { restore: await (refused ? failureOf(subject) : faultOf(pods, nowMs, failureOf)) } };
  }
  if (cluster.spec.security?.access !== undefined) return {};
  return { backupRules: rulesIn(pods.map(outcomeOf).find(({ report }) => report !== undefined)?.report) };
}

type FailureOf = (subject: Subject) => Promise<string | undefined>;

/** The failure that keeps a pod pending. A slow image, volume or scheduler does not count as a failure. */
async function obstacleOf(pod: V1Pod, failureOf: FailureOf): Promise<string | undefined> {
  const { obstacle } = outcomeOf(pod);
  if (unscheduled(pod.status)?.reason === "SchedulingGated") return undefined;
  if (obstacle !== undefined && !obstacle.includes(UNBOUND_VOLUME)) return obstacle;
  if (pod.spec?.nodeName !== undefined) return failureOf(["Pod", pod.metadata?.name ?? ""]);
  const claims = (pod.spec?.volumes ?? []).flatMap((volume) => volume.persistentVolumeClaim?.claimName ?? []);
  return (await Promise.all(claims.map((claim) => failureOf(["PersistentVolumeClaim", claim])))).find(Boolean);
}

/** Why the newest pod fails. */
async function faultOf(pods: readonly V1Pod[], nowMs: number, failureOf: FailureOf): Promise<string | undefined> {
  const ageMs = ({ metadata }: V1Pod): number => nowMs - Date.parse(String(metadata?.creationTimestamp));
  const [pod] = pods.toSorted((one, other) => ageMs(one) - ageMs(other));
  if (pod === undefined || pod.metadata?.deletionTimestamp !== undefined) return undefined;
  const { error, crash } = outcomeOf(pod);
  const fault =
    crash ??
    (pod.status?.phase === "Pending" && ageMs(pod) >= UNSTARTED_MS ? await obstacleOf(pod, failureOf) : undefined);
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
