import { TokenIssuer } from "../credentials/token-issuer.ts";
import type { KubeClient } from "../kube/client.ts";
import type { Clock } from "../../base/time/clock.ts";
import type { EventRecorder, EventText, Regarding } from "../kube/event-recorder.ts";
import type { Action, Notice, Plan } from "../plan/actions.ts";
import type { ClaimContents, Observed, RecentWrites } from "../plan/observed.ts";
import { claimContents } from "../plan/adoption.ts";
import { recordWrites } from "../plan/back-off.ts";
import { withClusterDomain } from "../resource/names.ts";
import { type Condition, KIND, type PaxosCluster } from "../resource/paxos-cluster.ts";
import { executePlan } from "./execute-plan.ts";
import type { LeaderConfigMap } from "./leader-config-map.ts";
import { observe } from "./observe-cluster.ts";
import type { UrlOf } from "./observe-members.ts";
import { NodeReader } from "./observe-nodes.ts";
import type { Installation } from "../resource/installation.ts";
import type { ClusterKeys } from "../member-api/cluster-keys.ts";

/** Identifies a cluster: "namespace/name". */
export type ClusterKey = string;

export interface ReconcilerOptions {
  readonly client: KubeClient;
  readonly clock: Clock;
  readonly plan: (observed: Observed) => Plan;
  readonly urlOf: UrlOf;
  readonly recorder: Pick<EventRecorder, "record">;
  readonly leaderConfigMap: LeaderConfigMap;
  /** Throws `SYNOD_ERR_STOPPING` if this process no longer holds the Lease. */
  readonly assertHeld: () => void;
  /** The namespace of another controller that manages the cluster; null if there is none. */
  readonly managedElsewhere?: (cluster: PaxosCluster) => Promise<string | null>;
  readonly installation?: Installation;
  readonly onAction?: (action: Action["type"], outcome: "ok" | "failed") => void;
  /** Called when a condition has got another status or reason, or Degraded another message. */
  readonly onCondition?: (key: ClusterKey, condition: Condition) => void;
  readonly onWarning?: (key: ClusterKey, notice: Notice) => void;
  /** The DNS domain of the Kubernetes cluster; absent or null if this machine does not know it. */
  readonly clusterDomain?: string | null;
}

/** The state that the reconciler keeps for a cluster between passes. */
interface Memory {
  readonly uid: string;
  /**
   * The last known cluster keys. If the Secret is lost, its replacement lists the lost key as the previous one, which
   * the members still accept.
   */
  keys: ClusterKeys | null;
  /** The reasons of the notices of the last pass. */
  reported: readonly string[];
  /** The last rejection, and the generation that it was for. */
  rejection: (NonNullable<Observed["rejection"]> & { readonly generation: number }) | null;
  recentWrites: RecentWrites;
  claims: ClaimContents;
  /** Whether another controller manages the cluster. */
  leftAlone: boolean;
}

/**
 * The time between the passes of an idle cluster. They find what no watch reports, such as a deleted Secret. A pass
 * makes about 25 requests, so the period grows with the number of clusters.
 */
export const RESYNC: Readonly<Record<"leastMs" | "perClusterMs" | "mostMs", number>> = {
  leastMs: 30_000,
  perClusterMs: 1_000,
  mostMs: 300_000,
};
/** How often to check whether the other controller of a cluster is gone. */
const TAKEOVER_CHECK_MS = 15_000;

/**
 * The delay before the next pass, which updates the status with the API server's reason for rejecting a changed spec.
 */
const NEW_REJECTION_MS = 250;

/**
 * Reconciles clusters with their specs. Each pass reads the current state, makes a plan, and carries out its actions
 * until one fails.
 */
export class Reconciler {
  readonly #options: ReconcilerOptions;
  readonly #tokenIssuer: TokenIssuer;
  readonly #nodeReader: NodeReader;
  readonly #memories = new Map<ClusterKey, Memory>();

  constructor(options: ReconcilerOptions) {
    this.#options = options;
    this.#tokenIssuer = new TokenIssuer(options.client, options.clock);
    this.#nodeReader = new NodeReader(options.client);
  }

  /** Whether another controller managed the cluster during the last pass. */
  leavesAlone(key: ClusterKey): boolean {
    return this.#memories.get(key)?.leftAlone === true;
  }

  /**
   * Runs one pass. Resolves with the milliseconds until the next one, or with null if the cluster does not exist.
   * Rejects with the first error; the pass can be repeated.
   */
  async pass(key: ClusterKey): Promise<number | null> {
    const cluster = await this.#readCluster(key);
    if (cluster === null) {
      this.#memories.delete(key);
      return null;
    }
    if (await this.#leaveAlone(cluster)) return TAKEOVER_CHECK_MS;
    const memory = this.#memoryOf(cluster);

    const { observed, ...secrets } = await this.#observe(cluster, memory);
    const plan = this.#options.plan(observed);
    const onEvent = (text: EventText): void => this.#record(cluster, text);
    const onCondition = (condition: Condition): void => this.#options.onCondition?.(key, condition);
    const outcome = await executePlan({ ...this.#options, ...secrets, onEvent, onCondition }, observed, plan);
    this.#report(cluster, outcome.notices);

    const isCorrection = memory.rejection !== null && observed.rejection === null;
    memory.keys = secrets.lastKeys;
    memory.claims = new Map([...memory.claims, ...claimContents(observed)]);
    memory.recentWrites = recordWrites(observed, outcome.done);
    memory.rejection = outcome.rejection && { ...outcome.rejection, generation: cluster.metadata.generation };
    // If a changed spec was rejected, report that in a quick next pass. Throwing would delay the pass by the back-off
    // from earlier failures, up to half a minute.
    if (isCorrection && outcome.rejection !== null) return NEW_REJECTION_MS;
    if (outcome.errors.length > 0) throw outcome.errors[0];
    return plan.againMs ?? Math.min(RESYNC.mostMs, Math.max(RESYNC.leastMs, this.#memories.size * RESYNC.perClusterMs));
  }

  /** Null if the cluster does not exist, or is being deleted. */
  async #readCluster(key: ClusterKey): Promise<PaxosCluster | null> {
    this.#options.assertHeld();
    const found = await this.#options.client.get<PaxosCluster>({ kind: KIND, ...splitKey(key) });
    if (found === null || found.metadata.deletionTimestamp !== undefined) return null;
    return withClusterDomain(found, this.#options.clusterDomain ?? null);
  }

  /** Reads the current state, and adds the controller's settings and what it remembers of earlier passes. */
  async #observe(cluster: PaxosCluster, { keys, claims, recentWrites, rejection }: Memory) {
    const { client, clock, urlOf, installation, clusterDomain = null } = this.#options;
    const shared = { client, urlOf, tokenIssuer: this.#tokenIssuer, nodeReader: this.#nodeReader };
    const observation = await observe({ ...shared, lastKeys: keys, nowMs: clock.wallMs() }, cluster);
    const observed: Observed = {
      ...observation.observed,
      installation,
      detectedDomain: clusterDomain,
      earlierClaims: claims,
      recentWrites,
      // Forget the rejection of an earlier spec. A corrected spec that looked Stalled would fail Helm's rollback.
      rejection: rejection?.generation === cluster.metadata.generation ? rejection : null,
    };
    return { ...observation, observed };
  }

  async #leaveAlone(cluster: PaxosCluster): Promise<boolean> {
    const { managedElsewhere } = this.#options;
    const manager = (await managedElsewhere?.(cluster)) ?? null;
    this.#memoryOf(cluster).leftAlone = manager !== null;
    if (manager === null) return false;
    this.#report(cluster, [
      {
        type: "Normal",
        reason: "ManagedElsewhere",
        message:
          `The controller in the namespace ${manager} manages this PaxosCluster. The one for all namespaces leaves it ` +
          "alone, and takes over a minute after the other one is gone.",
      },
    ]);
    return true;
  }

  /**
   * What is remembered about a cluster. A new uid resets it, because no pass sees the deletion of a PaxosCluster that
   * is recreated at once.
   */
  #memoryOf({ metadata }: PaxosCluster): Memory {
    const known = this.#memories.get(keyOf(metadata));
    if (known?.uid === metadata.uid) return known;
    const { claims = new Map(), leftAlone = false } = known ?? {};
    const memory = {
      uid: metadata.uid,
      keys: null,
      reported: [],
      rejection: null,
      recentWrites: new Map(),
      claims,
      leftAlone,
    };
    this.#memories.set(keyOf(metadata), memory);
    return memory;
  }

  /**
   * Reports each reason once, until it clears. Messages are not compared, because a fault's message changes as it
   * reaches one pod after another.
   */
  #report(cluster: PaxosCluster, notices: readonly Notice[]): void {
    const memory = this.#memoryOf(cluster);
    const before = memory.reported;
    const now = Map.groupBy(notices, ({ reason }) => reason);
    memory.reported = [...now.keys()];
    for (const [reason, same] of now) {
      if (before.includes(reason)) continue;
      const type = same.some((each) => each.type === "Warning") ? "Warning" : "Normal";
      const message = [...new Set(same.map((each) => each.message))].join(" ");
      this.#record(cluster, { type, reason, message, action: "Reconcile" });
      if (type === "Warning") this.#options.onWarning?.(keyOf(cluster.metadata), { type, reason, message });
    }
  }

  #record(cluster: PaxosCluster, text: EventText): void {
    this.#options.recorder.record(regardingOf(cluster), text);
  }
}

/** Names a cluster as the subject of an Event. */
export function regardingOf({ apiVersion, kind, metadata: { namespace, name, uid } }: PaxosCluster): Regarding {
  return { apiVersion, kind, namespace, name, uid };
}

export function keyOf({ namespace, name }: { readonly namespace: string; readonly name: string }): ClusterKey {
  return `${namespace}/${name}`;
}

export function splitKey(key: ClusterKey): { readonly namespace: string; readonly name: string } {
  const [namespace = "", name = ""] = key.split("/", 2);
  return { namespace, name };
}
