import type { V1Job, V1Pod } from "@kubernetes/client-node";
import { SynodError } from "../base/errors/synod-error.ts";
import type { ErrorCode } from "../base/errors/table.ts";
import { unpackMessage } from "../base/system/termination-message.ts";
import type { Report } from "../base/text/progress.ts";
import { objectLabels } from "../controller/manifests/labels.ts";
import { taskJob, type Work } from "../controller/manifests/task-job.ts";
import { outcomeOf } from "../controller/reconcile/observe-backup-pods.ts";
import { STEP_MS, type Target } from "./target.ts";

/** On jobs and their pods: the id of their command. A recovery takes that of its new cluster. */
export const JOB_LABEL = "synod.dev/recovery";
/** Time for a pod to get its node, its image and its volumes. */
const START_MS = 180_000;
/** Kubernetes deletes the jobs of an interrupted command after this time. Until then, their pods hold the claims. */
const KEEP_SECONDS = 120;

interface Job<Result> extends Work {
  readonly id: string;
  readonly advice?: string;
  /** For a task that answers while its pod runs. Undefined means not yet. */
  readonly ask?: (pod: string) => Promise<Result | undefined>;
}

/** Starts a job unless it exists, and waits for its result. A failed job is deleted, so that a repeat tries again. */
export async function runJob<Result extends object>(target: Target, job: Job<Result>, report: Report) {
  const { client } = target;
  const name = `${target.name.slice(0, 40)}-${job.task.step}${job.ordinal ?? ""}-${job.id.slice(0, 8)}`;
  const limits = { backoffLimit: 0, activeDeadlineSeconds: STEP_MS / 1_000, ttlSecondsAfterFinished: KEEP_SECONDS };
  const labels = { [JOB_LABEL]: job.id };
  const startMs = performance.now();
  return target.until(report, async (cluster) => {
    const wanted = taskJob(cluster, { ...job, name, labels, limits }, await client.assignsUsers());
    // To block the owner's deletion, the person would need a right that only the controller has.
    for (const owner of wanted.metadata.ownerReferences ?? []) owner.blockOwnerDeletion = false;
    const { metadata, status } =
      (await client.get<V1Job>(target.at("Job", name))) ?? (await client.create<V1Job>(wanted));
    const [pod = {}] = await target.list<V1Pod>("Pod", { "batch.kubernetes.io/controller-uid": metadata?.uid ?? "" });
    const { report: packed, error, crash, obstacle } = outcomeOf(pod);
    const [phase, node] = [pod.status?.phase, pod.spec?.nodeName ?? null];
    if (phase === "Succeeded" && packed) return { ...(unpackMessage(packed) as Result), node };
    const ended = phase === "Succeeded" || phase === "Failed" || (status?.failed ?? 0) > 0;
    if (!ended && phase === "Running") {
      const result = await job.ask?.(pod.metadata?.name ?? "");
      return result === undefined ? `the job ${name} runs` : { ...result, node };
    }
    if (!ended && performance.now() - startMs < START_MS) return `the job ${name} starts. ${obstacle ?? ""}`;
    await client.delete(target.at("Job", name));
    const [, code = "SYNOD_ERR_KUBERNETES", said] = /^(\w+): (.*)/.exec(error ?? "") ?? [];
    const why = `${said ?? crash ?? obstacle ?? "The Events of the namespace say why."} ${job.advice ?? ""}`.trim();
    throw new SynodError(code as ErrorCode, `The job ${name} ${ended ? "failed" : "did not start"}. ${why}`);
  });
}

export async function deleteJobs(target: Target, matches: (id: string) => boolean): Promise<void> {
  for (const { metadata } of await target.list<V1Job>("Job", objectLabels(target.name))) {
    const id = metadata?.labels?.[JOB_LABEL];
    if (id !== undefined && matches(id)) await target.client.delete(target.at("Job", metadata?.name));
  }
}
