import type { V1Job, V1Pod } from "@kubernetes/client-node";
import { unpackMessage } from "../../base/system/termination-message.ts";
import type { Report } from "../../base/text/progress.ts";
import { locationIn } from "../../controller/manifests/backup-place.ts";
import { backupPod } from "../../controller/manifests/backup-pod.ts";
import { objectLabels } from "../../controller/manifests/labels.ts";
import { DATA_FOLDER, DATA_MOUNT } from "../../controller/manifests/member-container.ts";
import { ownedMetadata, ownerReference } from "../../controller/manifests/owner.ts";
import { declaredAccess } from "../../controller/resource/access.ts";
import { claimName, DATA_CLAIM, memberAddress, podName } from "../../controller/resource/names.ts";
import type { PaxosCluster, RestoreSpec } from "../../controller/resource/paxos-cluster.ts";
import type { Recovery } from "../../controller/resource/recovery.ts";
import type { ArchivePoint, Reports, Task } from "../../backup/restore/volume-jobs.ts";
import type { Volume } from "./decide.ts";
import { STEP_MS, stopped, type Target } from "./target.ts";

/** On jobs and their pods: the id of the cluster that they prepare. */
export const JOB_LABEL = "synod.dev/recovery";
/** Time for a pod to get its node, its image and its volumes. */
const START_MS = 180_000;
/** Kubernetes deletes the jobs of an interrupted command after this time. Until then, their pods hold the claims. */
const KEEP_SECONDS = 120;

interface Job<Step extends Task["step"] = Task["step"]> {
  readonly id: string;
  readonly task: Task & { readonly step: Step };
  /** The member whose volume it mounts. */
  readonly ordinal?: number;
  readonly place?: RestoreSpec | undefined;
  readonly node?: string | undefined;
  readonly advice?: string;
}

export async function inspectVolume(target: Target, id: string, { ordinal, member }: Volume, report: Report) {
  // A volume can be mounted on only one node.
  const node = (await target.client.get<V1Pod>(target.at("Pod", member)))?.spec?.nodeName;
  const advice = `If the volume is lost, add --without ${member}.`;
  return run<"read">(target, { id, task: { step: "read", data: DATA_FOLDER }, ordinal, node, advice }, report);
}

/** Replays the archive in a pod with a member's memory. */
export async function checkArchive(target: Target, id: string, place: RestoreSpec, report: Report) {
  const cluster = await target.read();
  const task = { step: "check", ...pointIn(cluster, place), withRules: declaredAccess(cluster) === undefined } as const;
  return { location: task.location, ...(await run<"check">(target, { id, task, place }, report)) };
}

export async function replaceVolume(
  target: Target,
  recovery: Recovery,
  step: "build" | "write",
  ordinal: number,
  report: Report,
): Promise<void> {
  const { cluster: id, kept, archive } = recovery;
  const cluster = await target.read();
  const task = { step, data: DATA_FOLDER, cluster: id, kept } as const;
  // The controller corrects the address if it knows another DNS domain.
  const self = { name: podName(target.name, ordinal), address: memberAddress(cluster, ordinal) };
  const first = { ...self, ...(archive && { archive: pointIn(cluster, archive) }) };
  const work = ordinal === recovery.first ? { task: { ...task, first }, place: archive } : { task };
  const advice = `If the volume is lost, add --start-over --without ${self.name}.`;
  await run(target, { id, ordinal, advice, ...work }, report);
}

export async function deleteJobs(target: Target, matches: (id: string) => boolean): Promise<void> {
  for (const { metadata } of await target.list<V1Job>("Job", objectLabels(target.name))) {
    const id = metadata?.labels?.[JOB_LABEL];
    if (id !== undefined && matches(id)) await target.client.delete(target.at("Job", metadata?.name));
  }
}

function pointIn(cluster: PaxosCluster, source: RestoreSpec): ArchivePoint {
  const { path, revision, time } = source;
  const point = { revision, cluster: source.cluster, timeMs: time === undefined ? undefined : Date.parse(time) };
  return { location: locationIn(source, cluster, path), point };
}

/** Starts a job unless it exists, and waits for its report. A failed job is deleted, so that a repeat tries again. */
async function run<Step extends Task["step"]>(
  target: Target,
  job: Job<Step>,
  report: Report,
): Promise<Reports[Step] & { readonly node: string | null }> {
  const { client } = target;
  const name = `${target.name.slice(0, 40)}-${job.task.step}${job.ordinal ?? ""}-${job.id.slice(0, 8)}`;
  const startMs = performance.now();
  let pod: V1Pod | undefined;
  await target.until(report, async (cluster) => {
    const live =
      (await client.get<V1Job>(target.at("Job", name))) ??
      (await client.create(manifest(cluster, name, job, await client.assignsUsers())));
    [pod] = await target.list<V1Pod>("Pod", { "batch.kubernetes.io/controller-uid": live.metadata?.uid ?? "" });
    const phase = pod?.status?.phase ?? "Pending";
    if (phase === "Succeeded") return null;
    const failed = phase === "Failed" || (live.status?.failed ?? 0) > 0;
    if (!failed && phase === "Running") return `the job ${name} runs`;
    if (!failed && performance.now() - startMs < START_MS) return `the job ${name} starts. ${explain(pod) ?? ""}`;
    await client.delete(target.at("Job", name));
    const why = explain(pod) ?? "The Events of the namespace say why.";
    throw stopped(`The job ${name} ${failed ? "failed" : "did not start"}. ${why} ${job.advice ?? ""}`.trim());
  });
  try {
    const result = unpackMessage(stateOf(pod)?.terminated?.message ?? "") as Reports[Step];
    return { ...result, node: pod?.spec?.nodeName ?? null };
  } catch {
    throw stopped(`The report of the job ${name} is too long. For a restore, set spec.security.access.`);
  }
}

function stateOf(pod: V1Pod | undefined) {
  return pod?.status?.containerStatuses?.find(({ name }) => name === "backup")?.state;
}

function explain(pod: V1Pod | undefined): string | undefined {
  const { terminated, waiting } = stateOf(pod) ?? {};
  if (terminated === undefined)
    return (
      waiting?.message ??
      pod?.status?.message ??
      pod?.status?.conditions?.find(({ type }) => type === "PodScheduled")?.message
    );
  const lines = terminated.message?.trim().split("\n") ?? [];
  return lines.findLast((line) => line.startsWith("SYNOD_ERR_")) ?? `${terminated.reason}. ${lines.at(-1) ?? ""}`;
}

/** The pod is that of the controller's restore job, with another command. */
function manifest(
  cluster: PaxosCluster,
  name: string,
  { id, task, ordinal, place, node }: Job,
  assignsUsers: boolean,
): V1Job {
  const claims = ordinal === undefined ? [] : [claimName(cluster.metadata.name, ordinal)];
  const labels = { [JOB_LABEL]: id };
  const template = backupPod(cluster, {
    command: "job",
    args: [JSON.stringify(task), "/dev/termination-log"],
    labels,
    place,
    volumes: claims.map((claim) => ({ name: DATA_CLAIM, persistentVolumeClaim: { claimName: claim } })),
    mounts: claims.map(() => DATA_MOUNT),
    assignsUsers,
  });
  if (node !== undefined && template.spec !== undefined) template.spec.nodeName = node;
  const owned = ownedMetadata(cluster, name);
  // To block the owner's deletion, the person would need a right that only the controller has.
  const ownerReferences = [{ ...ownerReference(cluster), blockOwnerDeletion: false }];
  return {
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: { ...owned, ownerReferences, labels: { ...owned.labels, ...labels } },
    spec: { backoffLimit: 0, activeDeadlineSeconds: STEP_MS / 1_000, ttlSecondsAfterFinished: KEEP_SECONDS, template },
  };
}
