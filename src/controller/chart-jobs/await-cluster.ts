import type { V1Pod, V1Deployment } from "@kubernetes/client-node";
import { fetchWithoutCredentials } from "../../security/credentials/fetch-with.ts";
import { selectorText, chartLabels, textOf } from "../manifests/labels.ts";
import { podUrl } from "../member-api/member-calls.ts";
import { podName, INSTANCE_LABEL } from "../resource/names.ts";
import { KIND, type PaxosCluster } from "../resource/paxos-cluster.ts";
import { missedChanges } from "./missed-changes.ts";
import { type Job, poll } from "./poll.ts";
import { SynodError } from "../../base/errors/synod-error.ts";

const ANSWER_MS = 5_000;

interface FromChart {
  readonly spec?: string;
  /** The release whose demo must run too. */
  readonly demo?: string;
}

/** Waits until a cluster has rolled out its spec. With the chart's `spec`, first makes the changes that Helm missed. */
export function awaitCluster(
  job: Job,
  namespace: string,
  name: string,
  { spec, demo }: FromChart = {},
  urlOf = podUrl,
): Promise<void> {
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
    if (cluster.spec.replicas === 0 || cluster.spec.paused === true) return null;
    const obstacle = obstacleOf(cluster) ?? (await unreadyMember(job, cluster, urlOf));
    return obstacle ?? (demo === undefined ? null : obstacleOfDemo(job, namespace, demo));
  });
}

/** The status stands still while no controller runs, so the members have the last word. */
async function unreadyMember({ client }: Job, { metadata, spec }: PaxosCluster, urlOf: typeof podUrl) {
  const query = { labelSelector: selectorText(metadata.name) };
  const { items } = await client.list<V1Pod>({ kind: "Pod", namespace: metadata.namespace }, query);
  for (let ordinal = 0; ordinal < spec.replicas; ordinal++) {
    const name = podName(metadata.name, ordinal);
    const ip = items.find((pod) => pod.metadata?.name === name)?.status?.podIP;
    if (ip === undefined) return `${name} does not run.`;
    const signal = AbortSignal.timeout(ANSWER_MS);
    const answer = await fetchWithoutCredentials(`${urlOf({ name, ip })}/readyz`, { signal }).catch(() => null);
    if (answer === null) return `${name} does not answer. Check its node, and that no NetworkPolicy blocks this job.`;
    if (answer.status !== 200) return `${name} is not ready.`;
  }
  return null;
}

/** Why the controller has not rolled out the spec. Null if it has. */
function obstacleOf({ metadata, status }: PaxosCluster): string | null {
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

/**
 * Why the demo of a release does not run yet, or null. Throws if an image cannot be pulled, because Helm prints a job's
 * log only when the job fails.
 */
export async function obstacleOfDemo({ client }: Job, namespace: string, release: string): Promise<string | null> {
  const query = { labelSelector: textOf({ ...chartLabels("demo"), [INSTANCE_LABEL]: release }) };
  const deployments = await client.list<V1Deployment>({ kind: "Deployment", namespace }, query);
  // Until then, a pod may still have the image that this upgrade corrects.
  const outdated = deployments.items.find(
    ({ metadata, status }) => status?.observedGeneration !== metadata?.generation || !status?.updatedReplicas,
  );
  if (outdated === undefined) requireImages((await client.list<V1Pod>({ kind: "Pod", namespace }, query)).items);
  const name = (outdated ?? deployments.items.find(({ status }) => !status?.readyReplicas))?.metadata?.name;
  return name ? `synod is ready, but the Deployment ${name} is not. See: kubectl -n ${namespace} get events` : null;
}

function requireImages(pods: readonly V1Pod[]): void {
  const failures = pods.flatMap(({ metadata, status }) =>
    (status?.containerStatuses ?? [])
      .filter(({ state }) => /Image/.test(state?.waiting?.reason ?? "") && !metadata?.deletionTimestamp)
      .map(({ image, state }) => `The pod ${metadata?.name} cannot pull ${image}: ${state?.waiting?.message}`),
  );
  if (failures.length === 0) return;
  const cure =
    "Load that image into the cluster, or name a mirror in demo.grafana.image and demo.prometheus.image. Then delete that pod, and repeat the command.";
  const lines = ["synod is ready, and you can use it. Only the demo lacks an image.", ...failures, cure];
  throw new SynodError("SYNOD_ERR_NOT_ROLLED_OUT", lines.join("\n"));
}
