import type { V1Job, V1PersistentVolumeClaim, V1PodSpec } from "@kubernetes/client-node";
import { claimName, memberAddress, namesOf, podName } from "../resource/names.ts";
import type { PaxosCluster, RestoreSpec } from "../resource/paxos-cluster.ts";
import { accessTo, locationIn } from "./backup-place.ts";
import { withFingerprint } from "./fingerprint.ts";
import { DATA_DIR } from "./member-container.ts";
import { dataClaim } from "./stateful-set.ts";
import { argsOf, pointIn, taskJob } from "./task-job.ts";

/** The TTL of a finished restore job. Normally the controller deletes the job earlier, once the cluster has started. */
const KEEP_SECONDS = 86_400;
/** The restore job's `backoffLimit`. The kubelet waits up to five minutes between attempts, so this lasts for days. */
const ATTEMPTS = 1_000;
/** The job's annotation with its `sourceText`. */
export const SOURCE_ANNOTATION = "synod.dev/restores";

/** The flags that choose a point in an archive. Without any, a restore goes to the end. */
export function pointFlags(source: RestoreSpec): string[] {
  return (["revision", "time", "cluster"] as const).flatMap((field) =>
    source[field] === undefined ? [] : [`--${field}`, String(source[field])],
  );
}

/** The place and the point of a restore, in one line. */
export function sourceText(cluster: PaxosCluster, source: RestoreSpec): string {
  return [locationIn(source, cluster, source.path), ...pointFlags(source)].join(" ");
}

/** The first member's volume claim. The StatefulSet is created later and picks it up by name. */
export function firstClaim(cluster: PaxosCluster, ordinal = 0): V1PersistentVolumeClaim {
  const { name, namespace } = cluster.metadata;
  const template = dataClaim(cluster);
  return { ...template, metadata: { ...template.metadata, name: claimName(name, ordinal), namespace } };
}

/** The job that restores a backup to the first member's volume. */
export function restoreJob(cluster: PaxosCluster, source: RestoreSpec, assignsUsers: boolean): V1Job {
  const { name } = cluster.metadata;
  const member = { data: DATA_DIR, name: podName(name, 0), address: memberAddress(cluster, 0) };
  const options = { withRules: cluster.spec.security?.access === undefined, allowEmpty: source.allowEmpty };
  const task = { step: "restore", ...pointIn(cluster, source), ...member, ...options } as const;
  const limits = { backoffLimit: ATTEMPTS, ttlSecondsAfterFinished: KEEP_SECONDS };
  const work = { name: namesOf(name).restoreJob, task, ordinal: 0, place: source, limits };
  const job = taskJob(cluster, { ...work, ...staleCheck(cluster, source) }, assignsUsers);
  job.metadata.annotations = { ...job.metadata.annotations, [SOURCE_ANNOTATION]: sourceText(cluster, source) };
  return withFingerprint(job);
}

/**
 * An init container that fails the restore if the cluster's own archive (`spec.backup`) has later data. Not needed when
 * restoring the end of that archive. It is a separate container because `source` can have other credentials.
 */
function staleCheck(cluster: PaxosCluster, source: RestoreSpec): Pick<V1PodSpec, "initContainers" | "volumes"> {
  const { backup } = cluster.spec;
  if (backup === undefined) return {};
  const archive = locationIn(backup, cluster);
  const sameServer = source.claimName === backup.claimName && source.s3?.endpoint === backup.s3?.endpoint;
  const isOwn = sameServer && locationIn(source, cluster, source.path?.replace(/\/+$/, "")) === archive;
  if (isOwn && pointFlags(source).length === 0) return {};
  const { env, volumes, mounts } = accessTo(backup, true);
  // Reuse the source's volume if both archives are on one claim, because a pod cannot list a claim twice.
  const sameClaim = sameServer && backup.claimName !== undefined;
  const renamed = <T extends { name: string }>(each: T): T => ({ ...each, name: `${each.name}-own` });
  const check = {
    name: "refuse-stale",
    args: argsOf({ step: "refuse-stale", location: archive, point: isOwn ? pointIn(cluster, source).point : {} }),
    env: [...env],
    volumeMounts: sameClaim ? [...mounts] : mounts.map(renamed),
  };
  return { initContainers: [check], volumes: sameClaim ? [] : volumes.map(renamed) };
}
