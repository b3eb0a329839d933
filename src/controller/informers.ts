import type { KubernetesObject, V1Pod } from "@kubernetes/client-node";
import type { KubeClient } from "./kube/client.ts";
import type { Clock } from "../base/time/clock.ts";
import { Informer } from "./kube/informer.ts";
import type { Kind } from "./kube/resources.ts";
import { applicationSelectorText } from "./manifests/labels.ts";
import type { FollowedPod } from "./member-api/event-streams.ts";
import { keyOf } from "./reconcile/reconciler.ts";
import { CLUSTER_LABEL, INSTANCE_LABEL, ordinalOf } from "./resource/names.ts";
import { KIND, type PaxosCluster } from "./resource/paxos-cluster.ts";

/**
 * Kinds whose changes trigger a pass for the cluster that they belong to. Secrets are not included: the controller only
 * reads them by name. Jobs are not included either, because the controller may not watch them.
 */
const TRIGGERING_KINDS: readonly Kind[] = [
  "StatefulSet",
  "PersistentVolumeClaim",
  "Service",
  "ConfigMap",
  "PodDisruptionBudget",
  "NetworkPolicy",
  "ServiceAccount",
  "Deployment",
];

export interface InformersOptions {
  readonly client: KubeClient;
  readonly clock: Clock;
  /** Undefined for all namespaces. */
  readonly namespace: string | undefined;
  /** Called when something changes in the cluster with this key. */
  readonly onCluster: (key: string) => void;
  readonly onPod: (pod: FollowedPod, change: "set" | "deleted") => void;
  readonly onError: (error: unknown) => void;
}

/** All watches on the API server. They only trigger passes; each pass reads the current state itself. */
export class Informers {
  readonly #clusters: Informer<PaxosCluster>;
  readonly #pods: Informer<FollowedPod | null>;
  readonly #others: readonly Informer<string | null>[];

  constructor({ client, clock, namespace, onCluster, onPod, onError }: InformersOptions) {
    const shared = { client, clock, onError };
    const query = { labelSelector: applicationSelectorText() };
    this.#clusters = new Informer({
      ...shared,
      place: { kind: KIND, namespace },
      keep: withoutManagedFields,
      onChange: ({ metadata }) => onCluster(keyOf(metadata)),
    });
    this.#pods = new Informer({
      ...shared,
      place: { kind: "Pod", namespace },
      query,
      keep: memberPod,
      onChange: (pod, change) => {
        if (pod === null) return;
        onPod(pod, change);
        onCluster(pod.key);
      },
    });
    this.#others = TRIGGERING_KINDS.map(
      (kind) =>
        new Informer({
          ...shared,
          place: { kind, namespace },
          query,
          keep: clusterKey,
          onChange: (key) => {
            if (key !== null) onCluster(key);
          },
        }),
    );
  }

  start(): void {
    for (const informer of this.#all()) informer.start();
  }

  /** Resolves once all initial lists are complete. */
  async synced(): Promise<void> {
    await Promise.all(this.#all().map((informer) => informer.synced));
  }

  async stop(): Promise<void> {
    await Promise.all(this.#all().map((informer) => informer.stop()));
  }

  clusters(): readonly PaxosCluster[] {
    return this.#clusters.values();
  }

  cluster(key: string): PaxosCluster | undefined {
    return this.clusters().find(({ metadata }) => keyOf(metadata) === key);
  }

  #all(): readonly Pick<Informer<unknown>, "start" | "stop" | "synced">[] {
    return [this.#clusters, this.#pods, ...this.#others];
  }
}

function withoutManagedFields(object: KubernetesObject): PaxosCluster {
  const { managedFields: _, ...metadata } = object.metadata ?? {};
  return { ...object, metadata } as PaxosCluster;
}

function clusterKey({ metadata }: KubernetesObject): string | null {
  const name = metadata?.labels?.[CLUSTER_LABEL] ?? metadata?.labels?.[INSTANCE_LABEL];
  return name === undefined || metadata?.namespace === undefined
    ? null
    : keyOf({ namespace: metadata.namespace, name });
}

/** Null for pods that do not run a member, such as the chart's own. */
function memberPod(object: KubernetesObject): FollowedPod | null {
  const key = clusterKey(object);
  const { metadata, status } = object as V1Pod;
  const { name = "", uid = "", labels } = metadata ?? {};
  if (key === null || ordinalOf(labels?.[INSTANCE_LABEL] ?? "", name) === null) return null;
  return { key, name, uid, ip: status?.podIP ?? "" };
}
