import type { KubeConfig } from "@kubernetes/client-node";
import type { Logger } from "pino";
import { ballotText } from "../paxos/ballot.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import type { ProbeServer } from "../net/listener/probe-server.ts";
import { serveHealth } from "./health-server.ts";
import { KubeClient, type SentRequest } from "./kube/client.ts";
import type { Clock } from "../base/time/clock.ts";
import { EventRecorder, type EventText } from "./kube/event-recorder.ts";
import { LeaseElection } from "./kube/lease-election.ts";
import { isOutcome } from "./kube/kube-error.ts";
import { WorkQueue } from "./kube/work-queue.ts";
import { EventStreams, type FollowedPod } from "./member-api/event-streams.ts";
import type { WonElection } from "./member-api/leader-info.ts";
import { podUrl } from "./member-api/member-calls.ts";
import { ControllerMetrics, type ErrorSource, type ControllerSample } from "./metrics.ts";
import type { Plan } from "./plan/actions.ts";
import type { Observed } from "./plan/observed.ts";
import { logLevelOf } from "./plan/warnings.ts";
import { fetchKeyRing } from "./reconcile/key-secret.ts";
import { LeaderConfigMap } from "./reconcile/leader-config-map.ts";
import { LeaderPublisher } from "./reconcile/leader-publisher.ts";
import { OtherControllers } from "./reconcile/other-controllers.ts";
import type { UrlOf } from "./reconcile/observe-members.ts";
import { isTransient } from "./reconcile/execute-plan.ts";
import { keyOf, Reconciler, regardingOf, splitKey } from "./reconcile/reconciler.ts";
import { ALL_NAMESPACES, MANAGES_ANNOTATION } from "./resource/names.ts";
import { Informers } from "./informers.ts";
import { systemClock } from "../base/system/system-clock.ts";
import type { ElectionReason } from "../paxos/interface.ts";
import type { Installation } from "./resource/installation.ts";

const CAUSES: Readonly<Record<string, string>> = {
  start: "it found no leader after its start",
  handover: "the previous leader handed over",
  leaderDisconnected: "the connection to the previous leader closed",
  leaderSilent: "the previous leader stopped responding",
  leaderStuck: "the previous leader could not commit writes",
  steppedDown: "it had stepped down, and no other member took over",
} satisfies Record<ElectionReason, string>;

export interface ControllerOptions {
  readonly config: KubeConfig;
  /** The namespace whose clusters are managed; absent for all namespaces. */
  readonly namespace?: string | undefined;
  readonly lease: { readonly namespace: string; readonly name: string };
  /**
   * The installer's settings. By default, the controller runs in its Lease's namespace and grants no pod privileges.
   */
  readonly installation?: Omit<Installation, "leaseNamespace">;
  /** Unique to this process. */
  readonly identity: string;
  readonly listen: { readonly host: string; readonly port: number };
  readonly log: Logger;
  readonly plan: (observed: Observed) => Plan;
  /** The DNS domain of the Kubernetes cluster; absent or null if this machine does not know it. */
  readonly clusterDomain?: string | null;
  /** How to reach members. Defaults to the IP addresses of their pods; tests replace it. */
  readonly urlOf?: UrlOf;
  readonly clock?: Clock;
}

/**
 * How many clusters are reconciled at once. The limit per namespace keeps its slow members from blocking all workers.
 */
const WORKERS = { concurrency: 12, perNamespace: 4 };

/**
 * One controller process. All replicas watch the API server and follow the members, but only the holder of the Lease
 * acts. So another replica can take over at once. A cluster serves requests without any controller.
 */
export class Controller {
  readonly #options: ControllerOptions;
  readonly #clock: Clock;
  readonly #log: Logger;
  readonly #metrics: ControllerMetrics;
  readonly #recorder: EventRecorder;
  readonly #lease: LeaseElection;
  readonly #queue: WorkQueue;
  readonly #reconciler: Reconciler;
  readonly #informers: Informers;
  readonly #streams: EventStreams;
  readonly #leaders: LeaderPublisher;
  #health: ProbeServer | null = null;
  #synced = false;
  #stopping = false;

  constructor(options: ControllerOptions) {
    const { config, identity, plan, urlOf = podUrl, clock = systemClock, log, namespace, lease } = options;
    this.#options = options;
    this.#clock = clock;
    this.#log = log;
    this.#metrics = new ControllerMetrics(() => this.#sample());
    const client = new KubeClient(config, (request) => this.#beforeRequest(request));
    this.#recorder = new EventRecorder({ client, clock, identity, onError: this.#failed("events") });
    this.#lease = new LeaseElection({
      client,
      clock,
      ...lease,
      identity,
      annotations: { [MANAGES_ANNOTATION]: namespace ?? ALL_NAMESPACES },
      onHeld: () => this.#begin(),
      onLost: () => this.#end(),
      onError: this.#failed("lease"),
    });
    const assertHeld = (): void => this.#assertHeld();
    const leaderConfigMap = new LeaderConfigMap(client, assertHeld);
    const { installation = { namespace: lease.namespace, allow: [], metricsNamespaces: [] } } = options;
    const others = new OtherControllers({ client, clock, own: lease });
    this.#reconciler = new Reconciler({
      client,
      clock,
      plan,
      urlOf,
      recorder: this.#recorder,
      leaderConfigMap,
      assertHeld,
      ...(namespace === undefined ? { managedElsewhere: (of) => others.managing(of) } : {}),
      installation: { ...installation, leaseNamespace: lease.namespace },
      onAction: (action, outcome) => this.#metrics.actionEnded(action, outcome),
      onCondition: (cluster, condition) => {
        const { type, status, reason, message } = condition;
        log[logLevelOf(condition)]({ cluster, condition: type, status, reason }, message);
      },
      onWarning: (cluster, { reason, message }) => log.warn({ cluster, reason }, message),
      clusterDomain: options.clusterDomain ?? null,
    });
    this.#queue = new WorkQueue({
      clock,
      ...WORKERS,
      work: (key) => this.#pass(key),
      onError: (key, error) => this.#passFailed(key, error),
    });
    this.#informers = new Informers({
      client,
      clock,
      namespace,
      onCluster: (key) => this.#queue.add(key),
      onPod: (pod, change) => this.#followPod(pod, change),
      onError: this.#failed("watch"),
    });
    this.#streams = new EventStreams({
      clock,
      urlOf,
      keysOf: ({ key }) => fetchKeyRing(client, splitKey(key)),
      onChange: ({ key }) => this.#queue.add(key),
      onLeader: (pod, info) => void this.#leaders.publish(pod, info),
      onElection: ({ key }, election) => this.#reportElection(key, election),
    });
    this.#leaders = new LeaderPublisher({
      configMap: leaderConfigMap,
      wallMs: () => clock.wallMs(),
      mayWrite: (key) => this.#mayWrite(key),
      clusterOf: (key) => this.#informers.cluster(key),
      onChange: (key) => this.#queue.add(key),
      onError: this.#failed("leader"),
    });
  }

  /** The URL of the health and metrics endpoints. */
  get url(): string {
    return this.#health?.url ?? "";
  }

  /**
   * Resolves once the health endpoint listens. From then on the process watches the cluster and competes for the Lease.
   * Throws `SYNOD_ERR_BAD_REQUEST` if it cannot listen.
   */
  async start(): Promise<void> {
    const { host, port } = this.#options.listen;
    const notReady = (): string | null =>
      this.#synced ? null : "the initial lists from the API server are not complete";
    this.#health = await serveHealth({ host, port, notReady, metrics: () => this.#metrics.scrape() });
    this.#informers.start();
    void this.#competeOnceSynced();
  }

  /** Ends the passes in progress, releases the Lease for another replica, and closes everything. */
  async stop(): Promise<void> {
    this.#stopping = true;
    this.#streams.stop();
    await Promise.all([this.#informers.stop(), this.#queue.stop()]);
    await Promise.all([this.#recorder.flush(), this.#lease.stop()]);
    await this.#health?.close();
    this.#metrics.close();
  }

  async #competeOnceSynced(): Promise<void> {
    await this.#informers.synced();
    this.#synced = true;
    if (this.#stopping) return;
    this.#log.info("initial lists are complete, competing for the Lease");
    this.#lease.start();
  }

  #begin(): void {
    this.#log.info("acquired the Lease, managing clusters from now on");
    this.#queue.start();
    for (const { metadata } of this.#informers.clusters()) this.#queue.add(keyOf(metadata));
    for (const { pod, info } of this.#streams.latestLeaders()) void this.#leaders.publish(pod, info);
    for (const { pod, election } of this.#streams.latestElections()) this.#reportElection(pod.key, election);
  }

  #end(): void {
    this.#log.warn("lost the Lease, no longer managing clusters");
    void this.#queue.stop();
  }

  /**
   * Counts a request. During shutdown it also aborts each pass at its next read, because on a slow API server a whole
   * pass would outlast the pod's grace period.
   */
  #beforeRequest({ verb, kind }: SentRequest): void {
    if (this.#stopping && kind !== "Lease" && (verb === "get" || verb === "list")) this.#assertHeld();
    this.#metrics.requested(verb, kind);
  }

  #assertHeld(): void {
    if (this.#stopping || !this.#lease.held)
      throw new SynodError("SYNOD_ERR_STOPPING", "This controller does not hold the Lease, so it changes nothing.");
  }

  async #pass(key: string): Promise<number | null> {
    const startedAt = this.#clock.nowMs();
    const ended = (outcome: "ok" | "failed"): void =>
      this.#metrics.passEnded((this.#clock.nowMs() - startedAt) / 1_000, outcome);
    try {
      const againMs = await this.#reconciler.pass(key);
      ended("ok");
      return againMs;
    } catch (error) {
      ended("failed");
      throw error;
    }
  }

  #passFailed(key: string, error: unknown): void {
    const level = this.#stopping || isOutcome(error, "conflict") ? "debug" : isTransient(error) ? "info" : "warn";
    this.#log[level]({ cluster: key, ...describe(error) }, "reconciling failed and will be retried");
  }

  #followPod(pod: FollowedPod, change: "set" | "deleted"): void {
    if (change === "deleted" || pod.ip === "") this.#streams.unfollow(pod.uid);
    else this.#streams.follow(pod);
  }

  #mayWrite(key: string): boolean {
    return this.#lease.held && !this.#reconciler.leavesAlone(key);
  }

  #reportElection(key: string, election: WonElection): void {
    const cluster = this.#informers.cluster(key);
    if (cluster !== undefined && this.#mayWrite(key))
      this.#recorder.record(regardingOf(cluster), electionEvent(election));
  }

  #failed(where: ErrorSource): (error: unknown) => void {
    return (error) => {
      if (error instanceof SynodError && error.code === "SYNOD_ERR_STOPPING") return;
      this.#metrics.failed(where);
      this.#log.warn({ where, ...describe(error) }, "an operation failed and will be retried");
    };
  }

  #sample(): ControllerSample {
    return {
      clusters: this.#informers.clusters(),
      queueDepth: this.#queue.depth,
      working: this.#queue.working,
      leaseHeld: this.#lease.held,
      eventStreams: this.#streams.open,
    };
  }
}

/** The log fields for an error. Only errors other than `SynodError`, which are bugs, include a stack trace. */
function describe(error: unknown): object {
  if (error instanceof SynodError) return { code: error.code, reason: error.message };
  return {
    code: "SYNOD_ERR_INTERNAL",
    reason: error instanceof Error ? (error.stack ?? error.message) : String(error),
  };
}

function electionEvent({ leader, round, memberId, reason, atMs }: WonElection): EventText {
  const ballot = ballotText({ round, memberId });
  // Print an unknown election reason as it is, because the member may run a newer release than the controller.
  const cause = Object.hasOwn(CAUSES, reason) ? CAUSES[reason] : `of ${reason}`;
  return {
    type: "Normal",
    reason: "LeaderElected",
    action: "Elect",
    message: `${leader} was elected leader with the ballot ${ballot}, because ${cause}.`,
    once: { id: `-ballot-${ballot}`, atMs },
  };
}
