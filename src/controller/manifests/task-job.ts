import type { V1Job, V1JobSpec, V1PodSpec } from "@kubernetes/client-node";
import type { ArchivePoint, Task } from "../backup-jobs/tasks.ts";
import { claimName, DATA_CLAIM } from "../resource/names.ts";
import type { BackupPlace, PaxosCluster, RestoreSpec } from "../resource/paxos-cluster.ts";
import { locationIn } from "./backup-place.ts";
import { backupPod } from "./backup-pod.ts";
import { DATA_MOUNT } from "./member-container.ts";
import { ownedMetadata } from "./owner.ts";

/** The task of a job, and the member volume, archive and node that its pod needs. */
export interface Work {
  readonly task: Task;
  /** The ordinal of the member whose volume the job mounts. */
  readonly ordinal?: number;
  readonly place?: BackupPlace | undefined;
  readonly node?: string | undefined;
}

interface TaskJob extends Work, Pick<V1PodSpec, "initContainers" | "volumes"> {
  readonly name: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly limits: Omit<V1JobSpec, "template">;
}

/** Builds every job on an archive or a member's volume, for the controller and for the command line. */
export function taskJob(cluster: PaxosCluster, job: TaskJob, assignsUsers: boolean) {
  const { name, task, ordinal, place, node, labels = {}, limits, initContainers, volumes = [] } = job;
  const claims = ordinal === undefined ? [] : [claimName(cluster.metadata.name, ordinal)];
  const data = claims.map((claim) => ({ name: DATA_CLAIM, persistentVolumeClaim: { claimName: claim } }));
  const pod = {
    container: { args: argsOf(task), volumeMounts: claims.map(() => DATA_MOUNT) },
    ...(initContainers && { initContainers }),
    ...(node && { nodeName: node }),
    restartPolicy: limits.backoffLimit === 0 ? "Never" : "OnFailure",
    labels,
    place,
    volumes: [...data, ...volumes],
  };
  const template = backupPod(cluster, pod, assignsUsers);
  const owned = ownedMetadata(cluster, name);
  const metadata = { ...owned, labels: { ...owned.labels, ...labels } };
  return { apiVersion: "batch/v1", kind: "Job", metadata, spec: { ...limits, template } } satisfies V1Job;
}

export function argsOf(task: Task): string[] {
  return ["backup", "job", JSON.stringify(task), "/dev/termination-log"];
}

export function pointIn(cluster: PaxosCluster, source: RestoreSpec): ArchivePoint {
  const { path, revision, time } = source;
  return { location: locationIn(source, cluster, path), point: { revision, time, cluster: source.cluster } };
}
