import type { V1Job, V1Pod, V1PodTemplateSpec } from "@kubernetes/client-node";
import { asSentence, SynodError } from "../base/errors/synod-error.ts";
import type { ErrorCode } from "../base/errors/table.ts";
import { unpackMessage } from "../base/system/termination-message.ts";
import type { Report } from "../base/text/progress.ts";
import { isOutcome } from "../controller/kube/kube-error.ts";
import { objectLabels } from "../controller/manifests/labels.ts";
import { taskJob, type Work } from "../controller/manifests/task-job.ts";
import { withVolumeCure } from "../controller/plan/volume-advice.ts";
import { outcomeOf } from "../controller/reconcile/observe-backup-pods.ts";
import { STEP_MS, type Target } from "./target.ts";

/**
 * The label that ties jobs and their pods to one run of a command. A recovery uses its new cluster's id as the value.
 */
export const JOB_LABEL = "synod.dev/recovery";
/** Time for a pod to get its node, its image and its volumes. */
const START_MS = 180_000;
/** How long to wait while Kubernetes refuses a job's pod. A quota takes time to free up after other pods end. */
const REFUSED_MS = 30_000;
const MAKE_ROOM =
  "A job needs as much room as a member. Raise the quota. Or set spec.replicas to 0 for this command, which stops the members.";
/** Kubernetes deletes the jobs of an interrupted command after this time. Until then, their pods hold the claims. */
const KEEP_SECONDS = 120;

interface Job<Result> extends Work {
  readonly id: string;
  /** What to do if the member's volume may be the cause of a failure. */
  readonly advice?: string;
  /** Polls the running pod for its result, for tasks that serve one. Resolves with undefined if it is not ready yet. */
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
    // Turn `blockOwnerDeletion` off, because it needs a permission that the controller has but the CLI's user lacks.
    for (const owner of wanted.metadata.ownerReferences ?? []) owner.blockOwnerDeletion = false;
    const { metadata, status } =
      (await client.get<V1Job>(target.at("Job", name))) ?? (await client.create<V1Job>(wanted));
    const [pod = {}] = await target.list<V1Pod>("Pod", { "batch.kubernetes.io/controller-uid": metadata?.uid ?? "" });
    const { report: packed, obstacle } = outcomeOf(pod);
    const [phase, node] = [pod.status?.phase, pod.spec?.nodeName ?? null];
    if (phase === "Succeeded" && packed) return { ...(unpackMessage(packed) as Result), node };
    const ended = phase === "Succeeded" || phase === "Failed" || (status?.failed ?? 0) > 0;
    if (!ended && phase === "Running") {
      const result = await job.ask?.(pod.metadata?.name ?? "");
      return result === undefined ? `the job ${name} runs` : { ...result, node };
    }
    const refusal = ended || phase !== undefined ? undefined : await refusalOf(target, name, wanted.spec.template);
    if (!ended && performance.now() - startMs < (refusal ? REFUSED_MS : START_MS))
      return `the job ${name} starts. ${refusal ?? obstacle ?? ""}`;
    await client.delete(target.at("Job", name));
    const { code, message } = failureOf(
      `The job ${name} ${ended ? "failed" : "did not start"}.`,
      pod,
      refusal,
      job.advice,
    );
    throw new SynodError(code, withVolumeCure(message, cluster, job.place));
  });
}

/** Why a quota or an admission policy refuses the job's pod, found by a dry run. The Job itself would wait silently. */
async function refusalOf({ client, namespace }: Target, name: string, { metadata, spec }: V1PodTemplateSpec) {
  const pod = { apiVersion: "v1", kind: "Pod", metadata: { ...metadata, name, namespace }, spec };
  return client.apply(pod, { dryRun: true }).then(
    () => undefined,
    (error: Error) => (isOutcome(error, "forbidden", "invalid") ? error.message : Promise.reject(error)),
  );
}

/**
 * The error for a failed job. Includes `advice`, which is to give up the volume, only if the volume may be the cause:
 * never if Kubernetes blames a quota, an image, a node or memory.
 */
export function failureOf(what: string, pod: V1Pod, refusal?: string, advice = ""): SynodError {
  const { error = "", crash, obstacle = refusal } = outcomeOf(pod);
  const [, code = "SYNOD_ERR_KUBERNETES", said] = /^(\w+): (.*)/.exec(error) ?? [];
  // Blame the volume for a crash that may be a disk error, if the scheduler names only volumes as causes, or if the pod
  // has a node but no message, which is how a failed mount looks.
  const mayBeVolume = crash
    ? code === "SYNOD_ERR_DISK" || (!said && crash.includes("exit code 1 "))
    : !refusal &&
      (obstacle ? obstacle.split(", ").every((cause) => /volume/i.test(cause)) : pod.spec?.nodeName !== undefined);
  const why = said ?? obstacle ?? crash ?? "The Events of the namespace say why.";
  const next = mayBeVolume ? advice : refusal?.includes("exceeded quota") ? MAKE_ROOM : "";
  return new SynodError(code as ErrorCode, `${what} ${asSentence(why)} ${next}`.trim());
}

export async function deleteJobs(target: Target, matches: (id: string) => boolean): Promise<void> {
  for (const { metadata } of await target.list<V1Job>("Job", objectLabels(target.name))) {
    const id = metadata?.labels?.[JOB_LABEL];
    if (id !== undefined && matches(id)) await target.client.delete(target.at("Job", metadata?.name));
  }
}
