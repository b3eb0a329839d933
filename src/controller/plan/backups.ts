import type { V1CronJob } from "@kubernetes/client-node";
import { DEFAULT_BACKUPS } from "../../base/defaults.ts";
import { backupLabels, textOf } from "../manifests/labels.ts";
import { namesOf } from "../resource/names.ts";
import type { Condition } from "../resource/paxos-cluster.ts";
import type { Situation } from "./situation.ts";
import type { Verdict } from "./step.ts";
import { parseRfc3339 } from "./time.ts";

/** The reasons of BackedUp while no backup fails, but none is saved either. */
export const STALLED_BACKUPS = ["Suspended", "Overdue"];

/** When the last scheduled backup succeeded, in Kubernetes' timestamp format; undefined if there was none. */
export function lastBackupAt(situation: Situation): string | undefined {
  const { cluster } = situation.observed;
  if (cluster.spec.backup === undefined) return undefined;
  // A recreated CronJob has no record of the previous CronJob's jobs.
  return textOrNothing(cronJobOf(situation)?.status?.lastSuccessfulTime) ?? cluster.status?.lastBackupAt;
}

/** Whether the last scheduled backup succeeded. Null if the spec has no schedule. */
export function backedUp(situation: Situation, previous: Condition | undefined): Verdict | null {
  const { cluster, missing = [] } = situation.observed;
  if (cluster.spec.backup === undefined) return null;
  const lacking = missing.find(({ field }) => field?.startsWith("backup."));
  if (lacking !== undefined)
    return { status: "False", reason: "ObjectMissing", message: `No backup can be saved. ${lacking.message}` };
  const last = lastOutcome(situation, previous);
  return last.status === "False" || situation.desired === 0 ? last : (stalled(situation) ?? last);
}

/** The status is not False, because a change of it would restart the time until the alert about old backups. */
function stalled(situation: Situation): Verdict | null {
  const { cluster, nowMs } = situation.observed;
  const { metadata, spec } = cronJobOf(situation) ?? {};
  if (spec?.suspend === true)
    return { status: "Unknown", reason: "Suspended", message: `The CronJob ${metadata?.name} is suspended.` };
  const since = lastBackupAt(situation) ?? textOrNothing(metadata?.creationTimestamp);
  const hours = cluster.spec.backup?.maxAgeHours ?? DEFAULT_BACKUPS.maxAgeHours;
  if (since === undefined || nowMs - timeOf(since) <= hours * 3_600_000) return null;
  const message = `No backup was saved since ${since}. Check spec.backup.schedule and spec.backup.maxAgeHours.`;
  return { status: "Unknown", reason: "Overdue", message };
}

function lastOutcome(situation: Situation, previous: Condition | undefined): Verdict {
  const {
    observed: { cluster },
    name,
  } = situation;
  const cronJob = cronJobOf(situation);
  const due = textOrNothing(cronJob?.status?.lastScheduleTime);
  const saved = lastBackupAt(situation);
  if (saved !== undefined && timeOf(saved) >= timeOf(due))
    return { status: "True", reason: "BackupSaved", message: `The last backup is from ${saved}.` };
  if (due === undefined)
    return {
      status: "Unknown",
      reason: "NoneYet",
      message: "The first backup is not due yet. See spec.backup.schedule.",
    };
  if ((cronJob?.status?.active ?? []).length > 0)
    return previous?.reason === "BackupSaved" || previous?.reason === "BackupFailed"
      ? previous
      : { status: "Unknown", reason: "Running", message: "A backup has begun." };
  const last = saved === undefined ? "There is no backup yet." : `The last backup is from ${saved}.`;
  const logs = `kubectl logs -n ${cluster.metadata.namespace} -l ${textOf(backupLabels(name))}`;
  return {
    status: "False",
    reason: "BackupFailed",
    message: `The backup that was due at ${due} failed. \`${logs}\` says why. ${last}`,
  };
}

function cronJobOf({ observed, name }: Situation): V1CronJob | undefined {
  return observed.objects.get(`CronJob/${namesOf(name).backupCronJob}`) as V1CronJob | undefined;
}

/** The client library's type is a `Date`, but the API server's response has a string. */
function textOrNothing(time: unknown): string | undefined {
  return time === undefined || time === null ? undefined : String(time);
}

function timeOf(text = ""): number {
  return parseRfc3339(text) ?? 0;
}
