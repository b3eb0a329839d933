import type { V1Deployment } from "@kubernetes/client-node";
import { chooseAdvice } from "../../api/archiving.ts";
import { ARCHIVE_NAME, namesOf } from "../resource/names.ts";
import type { ClusterState } from "./cluster-state.ts";
import { act, type Step, type Verdict } from "./step.ts";
import { withVolumeCure } from "./volume-advice.ts";

/**
 * The steps in which the condition BackedUp reports the archive's lag, in seconds. An exact value would cause a status
 * write in every pass.
 */
const AGES = [
  [30, "30 seconds"],
  [120, "2 minutes"],
  [600, "10 minutes"],
  [3_600, "an hour"],
  [21_600, "6 hours"],
  [86_400, "a day"],
  [604_800, "a week"],
] as const;
const MAX_ERROR_CHARS = 500;

/** Whether a restore from `spec.backup` would give this cluster's state. Null if the cluster has no archive. */
export function backedUp(clusterState: ClusterState): Verdict | null {
  const { observed, desired, name } = clusterState;
  const { cluster, objects, missing = [], backupFaults } = observed;
  if (cluster.spec.backup === undefined)
    return wasRemoved(clusterState) ? unknown("InProgress", "spec.backup was removed.") : null;
  const archive = archiveOf(clusterState);
  const [, age] = AGES.findLast(([seconds]) => (archive?.unarchivedMs ?? 0) > seconds * 1_000) ?? [];
  const failing = (reason: Verdict["reason"], cause: string): Verdict => ({
    status: "False",
    reason,
    message: age === undefined ? cause : `The oldest write that is not archived is older than ${age}. ${cause}`,
  });
  const lacking = missing.find(({ field }) => field?.startsWith("backup."));
  if (lacking !== undefined) return failing("BackupFailing", `No backup can be saved. ${lacking.message}`);
  if (desired === 0) return unknown("Stopped", "The archiver is stopped with the members.");
  if (archive === undefined) return unknown("CannotTell", "No member says how far the archive reaches.");

  const { archiver } = namesOf(name);
  const { status }: V1Deployment = objects.get(`Deployment/${archiver}`) ?? {};
  const runs = (status?.readyReplicas ?? 0) > 0;
  const deployment = `-n ${cluster.metadata.namespace} deployment/${archiver}`;
  const see = `See "kubectl ${runs ? "logs" : "describe"} ${deployment}".`;
  const refusal = status?.conditions?.find(({ type }) => type === "ReplicaFailure")?.message;
  const error = (backupFaults?.archiver ?? refusal ?? archive?.error)?.slice(0, MAX_ERROR_CHARS);
  if (error !== undefined)
    return failing("BackupFailing", `The archiver fails. ${withVolumeCure(error, cluster)} ${see}`);
  if (archive === null) return failing("BackupFailing", `Only other archives have reported to the members. ${see}`);
  // Remove shell metacharacters from the command that the archiver suggests, because a user will paste it.
  const choose = archive.choose?.replaceAll(/[;&|<>`$()!]/g, "?");
  if (choose) return failing("Contested", chooseAdvice(`kubectl exec -it ${deployment} -- ${choose}`));
  if (age !== undefined) return failing(archive.revision === null ? "InProgress" : "BackupFailing", see);
  if (!runs) return unknown("InProgress", `The archiver does not run yet. ${see}`);
  if (archive.revision === null) return unknown("InProgress", "The archiver takes the first full backup.");
  const message = `The archive has every write older than ${AGES[0][1]}. ${archive.warning ?? ""}`.trim();
  return { status: "True", reason: "AsExpected", message };
}

/**
 * Tells the members that `spec.backup` was removed, once a write has stayed unarchived for 30 s. That shows that the
 * last archiver has stopped.
 */
export function forgetArchive(clusterState: ClusterState): Step | null {
  const hasEnded = (archiveOf(clusterState)?.unarchivedMs ?? 0) > AGES[0][0] * 1_000;
  if (!hasEnded || !wasRemoved(clusterState) || clusterState.stable === null) return null;
  return act([{ type: "forgetArchive" }], "Telling the members that spec.backup was removed.");
}

/**
 * Whether `spec.backup` was removed, but the members still expect its archiver. The condition BackedUp stays until they
 * are told. If the status lacks that condition, the archiver is somebody else's.
 */
function wasRemoved(clusterState: ClusterState): boolean {
  const { spec, status } = clusterState.observed.cluster;
  const had = status?.conditions?.some(({ type }) => type === "BackedUp") === true;
  const archive = archiveOf(clusterState);
  return spec.backup === undefined && had && archive !== null && archive?.expected !== false;
}

/**
 * The status of the archive in `spec.backup`, from the most up-to-date member. Null if it knows only other archives.
 */
function archiveOf({ members, clusterId }: ClusterState) {
  const own = [...members.values()].filter(({ cluster, fence }) => cluster !== null && cluster === clusterId && !fence);
  const newest = own.find(({ role }) => role === "leader") ?? own.toSorted((a, b) => b.chosen - a.chosen)[0];
  if (!newest?.archives?.length) return newest?.archive;
  return newest.archives.find(({ name }) => name === ARCHIVE_NAME) ?? null;
}

function unknown(reason: Verdict["reason"], message: string): Verdict {
  return { status: "Unknown", reason, message };
}
