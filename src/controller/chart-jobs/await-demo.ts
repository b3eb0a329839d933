import type { V1Deployment, V1Pod } from "@kubernetes/client-node";
import { SynodError } from "../../base/errors/synod-error.ts";
import { chartLabels, textOf } from "../manifests/labels.ts";
import { INSTANCE_LABEL } from "../resource/names.ts";
import type { Job } from "./poll.ts";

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
