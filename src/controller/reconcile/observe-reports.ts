import type { KubernetesObject } from "@kubernetes/client-node";
import type { KubeClient } from "../kube/client.ts";
import type { Observed } from "../plan/observed.ts";
import { ordinalsBelow, unreadyMs } from "../plan/cluster-state.ts";
import { namesOf } from "../resource/names.ts";
import type { PaxosCluster } from "../resource/paxos-cluster.ts";

/** How long a cluster must be unready before we look for the cause in Kubernetes Events. Pods often just need time. */
const PATIENCE_MS = 20_000;
/** The most characters to quote from a Kubernetes Event. */
const MAX_CHARS = 500;

export type Subject = readonly [
  kind: "StatefulSet" | "Job" | "Pod" | "PersistentVolumeClaim",
  name: string,
  uid?: string | undefined,
];

interface Event extends KubernetesObject {
  readonly type?: string;
  readonly reason?: string;
  readonly note?: string;
  readonly eventTime?: string | null;
  readonly deprecatedLastTimestamp?: string | null;
  readonly series?: { readonly lastObservedTime?: string } | null;
}

/**
 * What Kubernetes last reported about each object that keeps the cluster from starting, by "Kind/name". Only events say
 * why a quota refuses a pod, or why a volume cannot be provisioned or mounted.
 */
export async function observeReports(
  client: Pick<KubeClient, "list">,
  cluster: PaxosCluster,
  observed: Pick<Observed, "statefulSet" | "pods" | "claims">,
  nowMs: number,
): Promise<Observed["reports"]> {
  if (unreadyMs({ cluster, nowMs }) < PATIENCE_MS) return new Map();
  const { namespace } = cluster.metadata;
  const reports = await Promise.all(
    stuck(cluster, observed).map(async ([kind, name, uid]) => {
      const report = await reportOn(client, namespace, [kind, name, uid]);
      return report === null ? [] : [[`${kind}/${name}`, report] as const];
    }),
  );
  return new Map(reports.flat());
}

function stuck(
  { metadata: { name }, spec }: PaxosCluster,
  { statefulSet, pods, claims }: Pick<Observed, "statefulSet" | "pods" | "claims">,
): readonly Subject[] {
  const missing = ordinalsBelow(Math.min(spec.replicas, statefulSet?.replicas ?? 0)).some((ordinal) =>
    pods.every((pod) => pod.ordinal !== ordinal),
  );
  const idle = pods.filter(({ running, explanation }) => !running && explanation === null);
  const unbound = claims.filter(
    ({ bound, ordinal }) => !bound && pods.some((pod) => pod.ordinal === ordinal && !pod.running),
  );
  return [
    ...(missing ? ([["StatefulSet", namesOf(name).statefulSet]] as const) : []),
    ...idle.map((pod) => ["Pod", pod.name, pod.uid] as const),
    ...unbound.map((claim) => ["PersistentVolumeClaim", claim.name, claim.uid] as const),
  ];
}

export async function reportOn(client: Pick<KubeClient, "list">, namespace: string, [kind, name, uid]: Subject) {
  const fieldSelector = `regarding.kind=${kind},regarding.name=${name}${uid ? `,regarding.uid=${uid}` : ""}`;
  const { items } = await client.list<Event>({ kind: "Event", namespace }, { fieldSelector });
  const events = items.toSorted((one, other) => timeOf(other) - timeOf(one));
  // FailedBinding, which a claim without a storage class gets, is a failure although its type is Normal.
  const isFailure = ({ type, reason }: Event): boolean => type === "Warning" || reason === "FailedBinding";
  // For a claim, prefer the newest failure: the provisioner's Event for each new attempt would hide it.
  const event = (kind === "PersistentVolumeClaim" ? events.find(isFailure) : undefined) ?? events[0];
  if (event?.note === undefined) return null;
  // Strip the prefix from notes such as "create Pod demo-0 in StatefulSet demo failed error: …".
  return {
    note: event.note.replace(/^create \w+ .* failed error: /, "").slice(0, MAX_CHARS),
    failed: isFailure(event),
  };
}

function timeOf({ series, deprecatedLastTimestamp, eventTime, metadata }: Event): number {
  const time = series?.lastObservedTime ?? deprecatedLastTimestamp ?? eventTime ?? metadata?.creationTimestamp;
  return Date.parse(String(time)) || 0;
}
