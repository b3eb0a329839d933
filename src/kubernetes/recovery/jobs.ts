import type { V1Pod } from "@kubernetes/client-node";
import type { ArchiveReport, VolumeReport } from "../../controller/backup-jobs/tasks.ts";
import type { Report } from "../../base/text/progress.ts";
import { DATA_DIR } from "../../controller/manifests/member-container.ts";
import { pointIn } from "../../controller/manifests/task-job.ts";
import { declaredAccess } from "../../controller/resource/access.ts";
import { memberAddress, podName } from "../../controller/resource/names.ts";
import type { RestoreSpec } from "../../controller/resource/paxos-cluster.ts";
import type { Recovery } from "../../controller/resource/recovery.ts";
import { runJob } from "../run-job.ts";
import type { Target } from "../target.ts";
import type { Volume } from "./plan-recovery.ts";

export async function inspectVolume(target: Target, id: string, { ordinal, member }: Volume, report: Report) {
  // Run the job on the member's node, because a volume can be mounted on only one node.
  const node = (await target.client.get<V1Pod>(target.at("Pod", member)))?.spec?.nodeName;
  const advice = `If the volume is lost, add --without ${member}.`;
  return runJob<VolumeReport>(target, { id, task: { step: "read", data: DATA_DIR }, ordinal, node, advice }, report);
}

/** Replays the archive in a pod with a member's memory. */
export async function checkArchive(target: Target, id: string, place: RestoreSpec, report: Report) {
  const cluster = await target.read();
  const task = { step: "check", ...pointIn(cluster, place), withRules: declaredAccess(cluster) === undefined } as const;
  return { location: task.location, ...(await runJob<ArchiveReport>(target, { id, task, place }, report)) };
}

export async function replaceVolume(
  target: Target,
  recovery: Recovery,
  step: "build" | "write",
  ordinal: number,
  report: Report,
): Promise<void> {
  const { cluster: id, kept, archive, replaces, compared } = recovery;
  const cluster = await target.read();
  const task = { step, data: DATA_DIR, cluster: id, kept } as const;
  // The new member's address may have the wrong Kubernetes DNS domain. If so, the controller corrects it later.
  const self = { name: podName(target.name, ordinal), address: memberAddress(cluster, ordinal) };
  const first = { ...self, replaces, compared, ...(archive && { archive: pointIn(cluster, archive) }) };
  const work = ordinal === recovery.first ? { task: { ...task, first }, place: archive } : { task };
  const advice = `If the volume is lost, add --start-over --without ${self.name}.`;
  await runJob(target, { id, ordinal, advice, ...work }, report);
}
