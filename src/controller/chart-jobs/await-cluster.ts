import { KIND, type PaxosCluster } from "../resource/paxos-cluster.ts";
import { missedChanges } from "./missed-changes.ts";
import { type Job, poll } from "./poll.ts";

/** Waits until a cluster has rolled out its spec. With the chart's `spec`, first makes the changes that Helm missed. */
export function awaitCluster(job: Job, namespace: string, name: string, spec?: string): Promise<void> {
  const place = { kind: KIND, namespace, name } as const;
  let unchecked = spec;
  return poll(job, async () => {
    let cluster = await job.client.get<PaxosCluster>(place);
    if (cluster === null) return `The PaxosCluster ${namespace}/${name} does not exist.`;
    const patch = unchecked === undefined ? null : missedChanges(cluster.metadata.annotations ?? {}, unchecked);
    // Another field manager would be in conflict with a later upgrade by Helm 4.
    if (patch !== null) cluster = await job.client.patch<PaxosCluster>(place, patch, "helm");
    // A job can outlive an interrupted Helm. It must not undo the next upgrade.
    unchecked = undefined;
    return obstacleOf(cluster);
  });
}

/** Why the cluster has not rolled out its spec. Null if it has, or if it is stopped or paused. */
function obstacleOf({ metadata, spec, status }: PaxosCluster): string | null {
  if (spec.replicas === 0 || spec.paused === true) return null;
  const [ready, progressing, degraded] = ["Ready", "Progressing", "Degraded"].map((wanted) =>
    status?.conditions?.find((one) => one.type === wanted && one.observedGeneration === metadata.generation),
  );
  if (ready === undefined || progressing === undefined)
    return "The controller has not seen this spec yet. Check that its Deployment has a running pod.";
  const upToDate = progressing.reason === "AsExpected";
  if (upToDate && ready.status === "True") return null;
  if (degraded?.status === "True") return degraded.message;
  return upToDate ? ready.message : progressing.message;
}
