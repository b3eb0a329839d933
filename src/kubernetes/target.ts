import { isDeepStrictEqual } from "node:util";
import type { KubeConfig, KubernetesObject, V1PersistentVolumeClaim } from "@kubernetes/client-node";
import { SynodError } from "../base/errors/synod-error.ts";
import { badRequest } from "../base/input/checks.ts";
import { systemClock } from "../base/system/system-clock.ts";
import { printable } from "../base/text/printable.ts";
import type { Report } from "../base/text/progress.ts";
import { pause } from "../base/time/clock.ts";
import { KubeClient } from "../controller/kube/client.ts";
import { isOutcome } from "../controller/kube/kube-error.ts";
import type { Kind, Place } from "../controller/kube/resources.ts";
import { textOf } from "../controller/manifests/labels.ts";
import type { ObservedClaim } from "../controller/plan/observed.ts";
import { observeClaim } from "../controller/reconcile/observe-objects.ts";
import { KIND, type PaxosCluster } from "../controller/resource/paxos-cluster.ts";
import { type Recovery, RECOVERY_ANNOTATION, recoveryOf } from "../controller/resource/recovery.ts";
import { repeatCommand } from "../controller/plan/disaster-commands.ts";
import { connectionFromEnvironment } from "../controller/kube/kube-config.ts";
import type { KubernetesFlags } from "./connect-to-pods.ts";

/** The pause between two checks while a command waits for Kubernetes. */
const POLL_MS = 500;
/** A command gives up after waiting this long for one step. Running the command again resumes the wait. */
export const STEP_MS = 1_800_000;
const NEVER = new AbortController().signal;

/** The PaxosCluster that a command works on. */
export class Target {
  readonly config: KubeConfig;
  readonly client: KubeClient;
  readonly namespace: string;
  readonly name: string;
  /** The PaxosCluster's recovery annotation as this command expects it. Undefined before the first read. */
  #record: Recovery | null | undefined;

  static async open(flags: KubernetesFlags): Promise<Target> {
    const { config, namespace } = await connectionFromEnvironment(flags.context);
    return new Target(config, flags.namespace ?? namespace, flags.kubernetes);
  }

  private constructor(config: KubeConfig, namespace: string, name: string) {
    this.config = config;
    this.client = new KubeClient(config);
    this.namespace = namespace;
    this.name = name;
  }

  at(kind: Kind, name = this.name): Place {
    return { kind, namespace: this.namespace, name };
  }

  async list<T extends KubernetesObject>(kind: Kind, labels: Record<string, string> = {}): Promise<readonly T[]> {
    return (await this.client.list<T>({ kind, namespace: this.namespace }, { labelSelector: textOf(labels) })).items;
  }

  /** Finds the claims by name, as the StatefulSet does. A claim that was made from a snapshot may have no labels. */
  async claims(): Promise<(ObservedClaim & { readonly object: V1PersistentVolumeClaim })[]> {
    const all = await this.list<V1PersistentVolumeClaim>("PersistentVolumeClaim");
    const cluster = await this.read();
    return all.flatMap((object) => observeClaim(cluster, object).map((claim) => ({ ...claim, object })));
  }

  /** Reads the PaxosCluster. Throws `SYNOD_ERR_RECOVERY` if somebody else has changed its recovery annotation. */
  async read(): Promise<PaxosCluster> {
    const cluster = await this.client.get<PaxosCluster>(this.at(KIND));
    if (cluster === null)
      throw badRequest(`There is no PaxosCluster ${this.name} in the namespace ${this.namespace}. Create it first.`);
    const recovery = recoveryOf(cluster);
    if (this.#record === undefined) this.#record = recovery;
    // A missing recovery annotation is fine if a second run of the command has finished this same recovery.
    const isFinished = recovery === null && this.#record?.written && cluster.status?.clusterId === this.#record.cluster;
    if (isFinished || isDeepStrictEqual(this.#record, recovery)) return cluster;
    throw stopped(
      recovery === null
        ? "Somebody has removed the plan of this recovery. The condition Ready says how to go on."
        : `Somebody else runs ${repeatCommand(cluster, recovery)}. Run that command to follow the progress.`,
    );
  }

  /**
   * Writes the recovery annotation with compare-and-set. If two users confirm at once, one gets the error of `read`.
   */
  async record(recovery: Recovery | null): Promise<void> {
    await this.until(
      () => {},
      async ({ metadata: { resourceVersion } }) => {
        const metadata = {
          resourceVersion,
          annotations: { [RECOVERY_ANNOTATION]: recovery && JSON.stringify(recovery) },
        };
        const changed = await this.client.patch<PaxosCluster>(this.at(KIND), { metadata }, "synod-recovery");
        this.#record = recoveryOf(changed);
        return null;
      },
    );
  }

  /**
   * Polls `attempt` until it has a result. A string means "not yet" and is shown as progress. Throws after `STEP_MS`.
   */
  async until<T extends object | null>(
    report: Report,
    attempt: (now: PaxosCluster) => Promise<string | T>,
  ): Promise<T> {
    const deadlineMs = systemClock.nowMs() + STEP_MS;
    for (;;) {
      const outcome = await this.read().then(attempt).catch(asObstacle);
      if (typeof outcome !== "string") return outcome;
      if (systemClock.nowMs() >= deadlineMs) throw stopped(`Gave up after ${STEP_MS / 60_000} minutes: ${outcome}`);
      report(printable(outcome));
      await pause(systemClock, POLL_MS, NEVER);
    }
  }
}

/**
 * Throws if the controller is paused or blocked for this cluster. The controller stops the members for a recovery. It
 * also checks the privileges that a job takes from the spec.
 */
export function requireController({ spec, status }: PaxosCluster): void {
  if (spec.paused === true) throw badRequest("This command needs the controller. Set spec.paused to false first.");
  if (status?.conditions?.some(({ reason }) => reason === "Blocked") === true)
    throw badRequest("This command needs the controller, but it is blocked. The condition Degraded says why.");
}

function asObstacle(error: unknown): string {
  if (!isOutcome(error, "unavailable", "conflict", "alreadyExists")) throw error;
  return (error as Error).message;
}

export function stopped(message: string): SynodError {
  return new SynodError("SYNOD_ERR_RECOVERY", printable(message));
}
