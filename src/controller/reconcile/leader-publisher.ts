import type { KubeClient } from "../kube/client.ts";
import type { FollowedPod } from "../member-api/event-streams.ts";
import type { LeaderInfo } from "../member-api/leader-info.ts";
import { ROLE_LABEL } from "../resource/names.ts";
import type { PaxosCluster } from "../resource/paxos-cluster.ts";
import type { LeaderConfigMap } from "./leader-config-map.ts";
import { splitKey } from "./reconciler.ts";

/** A pod as stored in the informer's cache. */
export interface WatchedPod extends FollowedPod {
  readonly leaderLabel: boolean;
}

export interface LeaderPublisherOptions {
  readonly client: KubeClient;
  readonly configMap: LeaderConfigMap;
  readonly wallMs: () => number;
  /** Whether this process holds the Lease, and no other controller manages that cluster. */
  readonly mayWrite: (key: string) => boolean;
  readonly clusterOf: (key: string) => PaxosCluster | undefined;
  readonly podsOf: (key: string) => readonly WatchedPod[];
  /** Called after a new leader was published. */
  readonly onChange: (key: string) => void;
  readonly onError: (error: unknown) => void;
}

/**
 * Publishes a new leader as soon as one member reports it, in the leader ConfigMap and in the pods' labels. It does not
 * wait for any other member, least of all for the old leader, which may be frozen or disconnected.
 */
export class LeaderPublisher {
  readonly #options: LeaderPublisherOptions;
  /** Pods whose leader report is being published, by uid, each with the latest report received in the meantime. */
  readonly #publishing = new Map<string, { next: LeaderInfo | null }>();

  constructor(options: LeaderPublisherOptions) {
    this.#options = options;
  }

  /** Publishes what the member in a pod reported, unless a newer ballot has already been published. Never rejects. */
  async publish({ uid, key }: FollowedPod, info: LeaderInfo): Promise<void> {
    const { mayWrite, onError } = this.#options;
    if (!mayWrite(key)) return;
    const underWay = this.#publishing.get(uid);
    if (underWay !== undefined) {
      underWay.next = info;
      return;
    }
    const turn: { next: LeaderInfo | null } = { next: info };
    this.#publishing.set(uid, turn);
    try {
      while (turn.next !== null && mayWrite(key)) {
        const { next } = turn;
        turn.next = null;
        await this.#publishOnce(key, next);
      }
    } catch (error) {
      onError(error);
    } finally {
      this.#publishing.delete(uid);
    }
  }

  async #publishOnce(key: string, info: LeaderInfo): Promise<void> {
    const { configMap, wallMs, clusterOf, onChange } = this.#options;
    const cluster = clusterOf(key);
    if (cluster === undefined) return;
    if (!(await configMap.publish(cluster, { ...info, sinceMs: wallMs() }))) return;
    onChange(key);
    await this.#label(key, info.leader);
  }

  /**
   * Labels the new leader first, so that the leader Service always has an endpoint. The uid precondition protects a
   * recreated pod of the same name.
   */
  async #label(key: string, leader: string): Promise<void> {
    const { client, podsOf, mayWrite } = this.#options;
    const wrong = podsOf(key).filter((pod) => pod.leaderLabel !== (pod.name === leader));
    for (const { name, uid } of wrong.toSorted((a, b) => Number(b.name === leader) - Number(a.name === leader))) {
      if (!mayWrite(key)) return;
      const patch = { metadata: { uid, labels: { [ROLE_LABEL]: name === leader ? "leader" : null } } };
      await client.patch({ kind: "Pod", namespace: splitKey(key).namespace, name }, patch);
    }
  }
}
