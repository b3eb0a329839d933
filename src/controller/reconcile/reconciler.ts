import { SynodError } from "../../base/errors/synod-error.ts";
import { shareConnect } from "../credentials/share-connect.ts";
import { TokenIssuer } from "../credentials/token-issuer.ts";
import type { KubeClient } from "../kube/client.ts";
import type { Clock } from "../../base/time/clock.ts";
import type { EventRecorder, EventText, Regarding } from "../kube/event-recorder.ts";
import { isOutcome, KubeError } from "../kube/kube-error.ts";
import type { Action, Notice, Plan } from "../plan/actions.ts";
import type { Observed } from "../plan/observed.ts";
import { adoptedVolumes, type ClaimContents, claimContents } from "../plan/adoption.ts";
import { IDLE_MS } from "../plan/plan.ts";
import { unreadyMs } from "../plan/situation.ts";
import { withClusterDomain } from "../resource/names.ts";
import { type Condition, KIND, type PaxosCluster, type PaxosClusterStatus } from "../resource/paxos-cluster.ts";
import { Actor } from "./act.ts";
import { describeAction } from "./describe-action.ts";
import { introduce } from "./introductions.ts";
import type { LeaderConfigMap } from "./leader-config-map.ts";
import { type Observation, observe } from "./observe-cluster.ts";
import type { UrlOf } from "./observe-members.ts";
import { NodeReader } from "./observe-nodes.ts";
import { type Reader, ReadMemory } from "./read-cache.ts";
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

/** These facts outlast a pass. */
interface Memory {
  readonly uid: string;
  /** They make the loss of a Secret harmless: the new one lists the lost key as the previous one, which members accept. */
  keys: ClusterKeys | null;
  /** The reasons of the notices of the last pass. */
  reported: readonly string[];
  /** The API server's message for the last action that it rejected permanently, and the spec's generation. */
  rejection: { readonly message: string; readonly generation: number } | null;
  claims: ClaimContents;
  /** Whether another controller manages the cluster. */
  leftAlone: boolean;
}

/** Maximum time between two passes for a cluster. Secrets are not watched, and members do not report every change. */
const RESYNC_MS = 15_000;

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
  readonly #reads: ReadMemory;
  readonly #memories = new Map<ClusterKey, Memory>();

  constructor(options: ReconcilerOptions) {
    this.#options = options;
    this.#tokenIssuer = new TokenIssuer(options.client, options.clock);
    this.#reads = new ReadMemory(options.client, options.clock);
    this.#nodeReader = new NodeReader(options.client);
  }

  /** Whether another controller managed the cluster during the last pass. */
  leavesAlone(key: ClusterKey): boolean {
    return this.#memories.get(key)?.leftAlone === true;
  }

  /** Makes the next `poll` of this cluster run a pass. */
  changed(key: ClusterKey): void {
    this.#reads.forget(key);
  }

  /** Like `pass`, but skips the pass if the cluster was idle and still is. */
  async poll(key: ClusterKey): Promise<number | null> {
    const reader = this.#reads.remembered(key);
    // If the check fails, the pass reports why.
    const idle = reader !== null && (await this.#isStillIdle(key, reader).catch(() => false));
    return idle ? IDLE_MS : this.pass(key);
  }

  /** Asks the members, and plans with the remembered objects. These may be stale, so it never carries out the plan. */
  async #isStillIdle(key: ClusterKey, reader: Reader): Promise<boolean> {
    const cluster = await this.#readCluster(key, reader);
    if (cluster === null) return false;
    if (await this.#leaveAlone(cluster)) return true;
    const { observed, credentials } = await this.#observe(cluster, reader, true);
    // While a namespace refuses its ConfigMap, or does not exist, a pass would not help.
    const tryOut: KubeClient["apply"] = async (object) => {
      await this.#options.client.apply(object, { dryRun: true });
      throw new KubeError("unavailable", "Only a pass may write.");
    };
    await shareConnect({ ...reader, apply: tryOut }, observed, credentials.connect, this.#options.assertHeld);
    return isIdle(observed, this.#options.plan({ ...observed, rejection: null }));
  }

  /**
   * Runs one pass. Resolves with the milliseconds until the next one, or with null if the cluster does not exist.
   * Rejects with the first error; the pass can be repeated.
   */
  async pass(key: ClusterKey): Promise<number | null> {
    try {
      return await this.#pass(key, this.#reads.fresh(key));
    } catch (error) {
      this.#reads.forget(key);
      throw error;
    }
  }

  async #pass(key: ClusterKey, reader: Reader): Promise<number | null> {
    const { client, clock, plan, urlOf, assertHeld } = this.#options;
    const askedAt = clock.nowMs();
    const cluster = await this.#readCluster(key, reader);
    const requestMs = clock.nowMs() - askedAt;
    if (cluster === null) return this.#forget(key);
    const memory = this.#memoryOf(cluster);
    if (await this.#leaveAlone(cluster)) return RESYNC_MS;
    const { observed: seen, ...secrets } = await this.#observe(cluster, reader, false);
    const earlier = memory.rejection;
    const observed = { ...seen, requestMs, rejection: earlier?.message ?? null };
    const planned = plan(observed);
    if (!isIdle(observed, planned)) this.#reads.forget(key);
    const claims = claimContents(observed);
    const notices = [...planned.notices, ...adoptedVolumes(memory.claims, claims)];
    memory.claims = new Map([...memory.claims, ...claims]);
    const actor = new Actor({ client, ...secrets, urlOf, lastKeys: memory.keys, assertHeld }, observed);
    const failures = await runAll([
      // The leader comes first, because a ballot that the status already shows does not count as an election.
      () => this.#publishLeader(observed),
      () => this.#writeStatus(cluster, planned.status),
      () => this.#carryOut(planned.actions, observed, actor),
      async () => void notices.push(...(await shareConnect(client, observed, secrets.credentials.connect, assertHeld))),
    ]);
    this.#report(cluster, notices);
    const rejected = memory.rejection;
    // The status still describes the previous spec, so run again soon. After many failures, the back-off would delay
    // the next pass by half a minute.
    if (earlier !== null && rejected !== null && rejected.generation !== earlier.generation) return NEW_REJECTION_MS;
    if (failures.length > 0) throw failures[0];
    return Math.min(planned.againMs ?? RESYNC_MS, RESYNC_MS);
  }

  /** Null if the cluster does not exist, or is being deleted. */
  async #readCluster(key: ClusterKey, reader: Reader): Promise<PaxosCluster | null> {
    this.#options.assertHeld();
    const found = await reader.get<PaxosCluster>({ kind: KIND, ...splitKey(key) });
    if (found === null || found.metadata.deletionTimestamp !== undefined) return null;
    return withClusterDomain(found, this.#options.clusterDomain ?? null);
  }

  async #observe(cluster: PaxosCluster, reader: Reader, idle: boolean): Promise<Observation> {
    const { client, clock, urlOf, installation } = this.#options;
    const observation = await observe(
      {
        client: { ...reader, assignsUsers: () => client.assignsUsers() },
        urlOf,
        memory: this.#memoryOf(cluster),
        tokenIssuer: this.#tokenIssuer,
        nodeReader: this.#nodeReader,
        nowMs: clock.wallMs(),
        idle,
      },
      cluster,
    );
    // Nothing waits for this, because a member behind a partition takes seconds to answer.
    if (cluster.spec.paused !== true) void introduce(observation.calls, observation.introductions);
    const detectedDomain = this.#options.clusterDomain ?? null;
    return { ...observation, observed: { ...observation.observed, installation, detectedDomain } };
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

  /** No pass sees the deletion if a PaxosCluster is created again at once. So a new uid also clears the memory. */
  #memoryOf({ metadata }: PaxosCluster): Memory {
    const known = this.#memories.get(keyOf(metadata));
    if (known?.uid === metadata.uid) return known;
    const { claims = new Map(), leftAlone = false } = known ?? {};
    const memory = { uid: metadata.uid, keys: null, reported: [], rejection: null, claims, leftAlone };
    this.#memories.set(keyOf(metadata), memory);
    return memory;
  }

  /** Reports each reason once, until it clears. A fault changes its message as it reaches one pod after another. */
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

  /**
   * A permanent rejection by the API server does not stop the other actions: a volume that cannot grow must not keep a
   * lost member from being replaced.
   */
  async #carryOut(actions: readonly Action[], observed: Observed, actor: Actor): Promise<void> {
    let rejection: unknown = null;
    for (const action of actions) {
      try {
        await actor.act(action);
      } catch (error) {
        this.#options.onAction?.(action.type, "failed");
        this.#noteFailure(observed.cluster, action, error);
        if (!isRejection(error)) throw error;
        rejection ??= error;
        continue;
      }
      this.#options.onAction?.(action.type, "ok");
      const text = describeAction(action, observed);
      if (text !== null) this.#record(observed.cluster, text);
    }
    if (rejection !== null) throw rejection;
    this.#memoryOf(observed.cluster).rejection = null;
  }

  /**
   * Reports a failure that is not expected to go away. Permanent rejections by the API server become part of the
   * Degraded condition instead.
   */
  #noteFailure(cluster: PaxosCluster, action: Action, error: unknown): void {
    if (isRejection(error)) {
      this.#memoryOf(cluster).rejection = { message: error.serverMessage, generation: cluster.metadata.generation };
      return;
    }
    if (!(error instanceof SynodError) || isOutcome(error, "conflict", "unavailable") || isPassing(error)) return;
    this.#record(cluster, {
      type: "Warning",
      reason: "ActionFailed",
      action: action.type,
      message: `${action.type} failed and will be retried. ${error.code}: ${error.message}`,
    });
  }

  /** Server-side apply removes the fields that the new status no longer has. */
  async #writeStatus(
    { apiVersion, kind, metadata: { namespace, name, uid }, status: before }: PaxosCluster,
    status: PaxosClusterStatus | null,
  ): Promise<void> {
    if (status === null) return;
    this.#options.assertHeld();
    // The uid precondition avoids writing to a new resource with the same name.
    await this.#options.client.apply({ apiVersion, kind, metadata: { namespace, name, uid }, status } as PaxosCluster, {
      subresource: "status",
    });
    const known = new Set(before?.conditions?.map(gistOf));
    for (const condition of status.conditions ?? [])
      if (!known.has(gistOf(condition))) this.#options.onCondition?.(keyOf({ namespace, name }), condition);
  }

  /**
   * Usually the members' events have published the leader already. This repairs the ConfigMap after somebody deleted or
   * edited it.
   */
  async #publishLeader({ cluster, configuration, nowMs }: Observed): Promise<void> {
    const leader = configuration?.leader ?? null;
    const address = configuration?.members.find(({ id }) => id === leader?.ballot.memberId)?.address;
    if (configuration === null || leader === null || address === undefined) return;
    const { round, memberId } = leader.ballot;
    await this.#options.leaderConfigMap.publish(cluster, {
      cluster: configuration.cluster,
      leader: leader.name,
      round,
      memberId,
      address,
      sinceMs: nowMs,
    });
  }

  #record(cluster: PaxosCluster, text: EventText): void {
    this.#options.recorder.record(regardingOf(cluster), text);
  }

  #forget(key: ClusterKey): null {
    this.#memories.delete(key);
    this.#reads.forget(key);
    return null;
  }
}

function isIdle(observed: Pick<Observed, "cluster" | "nowMs">, { actions, status, againMs }: Plan): boolean {
  return actions.length === 0 && status === null && againMs === IDLE_MS && unreadyMs(observed) === 0;
}

/** The reason of Degraded names only the first of its problems. */
function gistOf({ type, status, reason, message }: Condition): string {
  return [type, status, type === "Degraded" ? message : reason].join();
}

/** A member is not ready for a call, or has not read the new key yet. Progressing reports that. */
export function isPassing(error: unknown): boolean {
  if (!(error instanceof SynodError) || error.code === "SYNOD_ERR_KUBERNETES") return false;
  const passing = ["SYNOD_ERR_STALE_CONFIGURATION", "SYNOD_ERR_STOPPING", "SYNOD_ERR_UNTRUSTED"];
  return error.kind.retryable || passing.includes(error.code);
}

function isRejection(error: unknown): error is KubeError {
  return error instanceof KubeError && isOutcome(error, "invalid", "forbidden", "webhookFailed");
}

/** Runs all steps in order, even after failures, and returns the failures. */
async function runAll(steps: readonly (() => Promise<void>)[]): Promise<unknown[]> {
  const failures: unknown[] = [];
  for (const step of steps) await step().catch((error: unknown) => failures.push(error));
  return failures;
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
