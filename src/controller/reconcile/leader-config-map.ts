import type { V1ConfigMap } from "@kubernetes/client-node";
import { ballotText, compareBallots } from "../../paxos/ballot.ts";
import { isMemberId } from "../../paxos/ids.ts";
import type { KubeClient } from "../kube/client.ts";
import { isOutcome } from "../kube/kube-error.ts";
import { belonging, ownedMetadata } from "../manifests/owner.ts";
import type { Leadership } from "../plan/actions.ts";
import { namesOf } from "../resource/names.ts";
import type { PaxosCluster } from "../resource/paxos-cluster.ts";
import { readBootstrap } from "./bootstrap-config-map.ts";

type Content = Readonly<Record<"leader" | "ballot" | "address" | "since" | "cluster" | "memberId", string>>;

/**
 * How often to try the compare-and-set of the leader ConfigMap. Only a concurrent writer causes a conflict, so a few
 * attempts are enough.
 */
const ATTEMPTS = 5;

/**
 * The only writer of the ConfigMap that shows people and scripts the current leader. Reports come from event streams
 * and from passes, in any order, so it uses compare-and-set: an older ballot never overwrites a newer one of the same
 * cluster. The ConfigMap is for information only. The controller never bases decisions on it.
 */
export class LeaderConfigMap {
  readonly #client: KubeClient;
  readonly #assertHeld: () => void;

  constructor(client: KubeClient, assertHeld: () => void) {
    this.#client = client;
    this.#assertHeld = assertHeld;
  }

  /** Writes the report if it is newer than the ConfigMap's content. Returns whether it was written. */
  async publish(owner: PaxosCluster, leadership: Leadership): Promise<boolean> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#publishOnce(owner, leadership);
      } catch (error) {
        if (attempt >= ATTEMPTS || !isOutcome(error, "conflict", "alreadyExists")) throw error;
      }
    }
  }

  async #publishOnce(owner: PaxosCluster, leadership: Leadership): Promise<boolean> {
    const { namespace, name } = owner.metadata;
    const place = { kind: "ConfigMap", namespace, name: namesOf(name).leaderConfigMap } as const;
    const present = await this.#client.get<V1ConfigMap>(place);
    // Leave a ConfigMap of this name alone if somebody else owns it. The reconcile pass reports that conflict.
    if (present !== null && belonging(owner, present) === "other") return false;
    const content = readContent(present?.data);
    const isNew =
      content?.cluster === leadership.cluster
        ? isNewer(content, leadership)
        : await this.#isBootstrappedAs(owner, leadership.cluster);
    if (!isNew) return false;
    const since = content !== null && isSameBallot(content, leadership) ? { since: content.since } : {};
    const data = { ...contentOf(leadership), ...since };
    this.#assertHeld();
    if (present === null) {
      await this.#client.create({
        apiVersion: "v1",
        kind: "ConfigMap",
        metadata: ownedMetadata(owner, place.name),
        data,
      });
    } else {
      const metadata = { resourceVersion: present.metadata?.resourceVersion, ...ownedMetadata(owner, place.name) };
      await this.#client.patch(place, { metadata, data });
    }
    return true;
  }

  /**
   * Whether `cluster` is this PaxosCluster's id; a member on a foreign volume reports another. Falls back to the
   * status, because a cluster that was recovered from a volume has no bootstrap record.
   */
  async #isBootstrappedAs({ metadata: { namespace, name }, status }: PaxosCluster, cluster: string): Promise<boolean> {
    const record = await this.#client.get<V1ConfigMap>({
      kind: "ConfigMap",
      namespace,
      name: namesOf(name).bootstrapConfigMap,
    });
    return (record === null ? status?.clusterId : readBootstrap(record).cluster) === cluster;
  }
}

function contentOf({ cluster, leader, round, memberId, address, sinceMs }: Leadership): Content {
  return {
    leader,
    ballot: ballotText({ round, memberId }),
    address,
    since: new Date(sinceMs).toISOString(),
    cluster,
    memberId,
  };
}

/** Parses the leader ConfigMap. Null if it is incomplete or malformed; any reported leader may then overwrite it. */
function readContent(data: Readonly<Record<string, string>> | undefined): Content | null {
  const { leader, ballot, address, since, cluster, memberId } = data ?? {};
  if ([leader, ballot, address, since, cluster, memberId].includes(undefined)) return null;
  const content = { leader, ballot, address, since, cluster, memberId } as Content;
  return isMemberId(content.memberId) && /^\d{1,16}\./.test(content.ballot) ? content : null;
}

function isNewer(content: Content, leadership: Leadership): boolean {
  const order = compare(content, leadership);
  return (
    order < 0 ||
    (order === 0 &&
      (content.leader !== leadership.leader ||
        content.address !== leadership.address ||
        content.ballot !== contentOf(leadership).ballot))
  );
}

function isSameBallot(content: Content, leadership: Leadership): boolean {
  return content.cluster === leadership.cluster && compare(content, leadership) === 0;
}

function compare(content: Content, { round, memberId }: Leadership): number {
  const published = { round: Number(content.ballot.split(".", 1)[0]), memberId: content.memberId };
  return compareBallots(published, { round, memberId });
}
