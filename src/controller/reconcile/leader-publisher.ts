import type { FollowedPod } from "../member-api/event-streams.ts";
import type { LeaderInfo } from "../member-api/leader-info.ts";
import type { PaxosCluster } from "../resource/paxos-cluster.ts";
import type { LeaderConfigMap } from "./leader-config-map.ts";

export interface LeaderPublisherOptions {
  readonly configMap: LeaderConfigMap;
  readonly wallMs: () => number;
  /** Whether this process holds the Lease, and no other controller manages that cluster. */
  readonly mayWrite: (key: string) => boolean;
  readonly clusterOf: (key: string) => PaxosCluster | undefined;
  /** Called after a new leader was published. */
  readonly onChange: (key: string) => void;
  readonly onError: (error: unknown) => void;
}

/**
 * Passes a new leader to `LeaderConfigMap` as soon as one member reports it. A pass would first wait for all members,
 * including the old leader, which may be frozen or disconnected.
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
    const pending: { next: LeaderInfo | null } = { next: info };
    this.#publishing.set(uid, pending);
    try {
      while (pending.next !== null && mayWrite(key)) {
        const { next } = pending;
        pending.next = null;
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
    if (await configMap.publish(cluster, { ...info, sinceMs: wallMs() })) onChange(key);
  }
}
