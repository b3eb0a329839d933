import type { V1ConfigMap, V1Node, V1Pod } from "@kubernetes/client-node";
import { SynodError } from "../base/errors/synod-error.ts";
import { systemClock } from "../base/system/system-clock.ts";
import { pause } from "../base/time/clock.ts";
import { isOutcome, tolerate } from "../controller/kube/kube-error.ts";
import type { Place } from "../controller/kube/resources.ts";
import { DATA_CLAIM, namesOf } from "../controller/resource/names.ts";
import { type Condition, KIND, type PaxosCluster } from "../controller/resource/paxos-cluster.ts";
import type { LocalNode } from "../local/local-node.ts";
import type { PodNodes } from "../kubernetes/pod-nodes.ts";
import type { Method, Target } from "./target.ts";

/** How long a drained node stays cordoned. The member stops meanwhile, and its next pod looks for another node. */
const CORDON_MS = 10_000;

/** A PaxosCluster, with the permissions of the kubeconfig's user. */
export class KubernetesTarget implements Target {
  readonly description: string;
  readonly tunnelled = true;
  readonly #pods: PodNodes;
  /**
   * The ballot in the leader ConfigMap before the last fault. A volume is deleted only if that ballot has changed
   * since, which proves that a controller runs.
   */
  #recordedBallot: string | undefined;

  constructor(pods: PodNodes) {
    this.#pods = pods;
    this.description = `the cluster ${pods.cluster} in the namespace ${pods.namespace}, context ${pods.context}`;
  }

  nameFault(method: Method, whom: string): string {
    return {
      stop: `delete ${whom}`,
      kill: `delete ${whom} by force`,
      wipe: `delete ${whom} with its volume`,
      drain: `drain the node of ${whom}`,
    }[method];
  }

  nodes(): readonly LocalNode[] {
    return this.#pods.list();
  }

  async boots(): Promise<ReadonlyMap<string, string>> {
    const bootOf = ({ metadata, status }: V1Pod): string =>
      `${metadata?.uid} ${status?.containerStatuses?.map(({ restartCount }) => restartCount).join()}`;
    return new Map((await this.#pods.refresh()).filter(runs).map((pod) => [nameOf(pod), bootOf(pod)]));
  }

  async findings(): Promise<readonly string[]> {
    const { client, namespace, cluster: name } = this.#pods;
    const pods = await this.#pods.refresh();
    const cluster = await client.get<PaxosCluster>({ kind: KIND, namespace, name });
    if (cluster === null) throw obstacle("The PaxosCluster does not exist.");
    if (cluster.spec.paused === true) throw obstacle("The PaxosCluster is paused.");
    const findings = findingsOf(cluster, pods);
    if (findings.length > 0) return findings;
    const unmet = cluster.status?.conditions?.find(isUnmetField);
    if (unmet !== undefined) throw obstacle(unmet.message);
    await Promise.all(pods.map((pod) => this.#requireWayBack(pod)));
    return [];
  }

  /**
   * Throws if the pod could not restart as it was, because its volume is being deleted or its node is cordoned. The
   * PaxosCluster's conditions would not show that while the controller is down.
   */
  async #requireWayBack(pod: V1Pod): Promise<void> {
    const { client } = this.#pods;
    const claim = await client.get(this.#claimOf(nameOf(pod)));
    if (claim === null || claim.metadata?.deletionTimestamp !== undefined)
      throw obstacle(`The volume of ${nameOf(pod)} is being deleted.`);
    const node = await client.get<V1Node>(nodeOf(pod)).catch(tolerate("forbidden"));
    if (node?.spec?.unschedulable === true)
      throw obstacle(`The node ${pod.spec?.nodeName} of ${nameOf(pod)} is cordoned.`);
  }

  async takeDown(member: string, method: Method, hurry: AbortSignal): Promise<void> {
    const { client, namespace, cluster } = this.#pods;
    const before = this.#recordedBallot;
    const record = await client.get<V1ConfigMap>({
      kind: "ConfigMap",
      namespace,
      name: namesOf(cluster).leaderConfigMap,
    });
    this.#recordedBallot = record?.data?.["ballot"];
    if (method === "drain") return this.#drain(this.#pods.pod(member), hurry);
    if (method !== "wipe") return this.#pods.act(member, method);
    if (this.#recordedBallot !== before) return this.#wipe(member);
    throw obstacle(
      "No controller has recorded the last election, so none would replace a member. No volume was deleted.",
    );
  }

  async #wipe(member: string): Promise<void> {
    // Delete the volume claim before the pod, or the replacement pod could still mount the old volume.
    await this.#pods.client.delete(this.#claimOf(member));
    await this.#pods.act(member, "stop").catch(({ message }: Error) => {
      const advice = `The claim of ${member} is already deleted. Delete that pod, and the controller replaces it.`;
      throw new SynodError("SYNOD_ERR_KUBERNETES", `${message}. ${advice}`);
    });
  }

  /** Cordons the pod's node for a while, and evicts the pod. Unlike `kubectl drain`, it evicts no other pods. */
  async #drain(pod: V1Pod, hurry: AbortSignal): Promise<void> {
    const { client } = this.#pods;
    const node = nodeOf(pod);
    const cordon = (unschedulable: boolean): Promise<unknown> => client.patch(node, { spec: { unschedulable } });
    // Warn at exit if the node may still be cordoned: after a lost response, a refused uncordon or a second Ctrl-C.
    const remind = (): void =>
      void process.stderr.write(`A node may still be cordoned. Run \`kubectl uncordon ${node.name}\`.\n`);
    process.on("exit", remind);
    await cordon(true).catch((error: unknown) => {
      if (isOutcome(error, "forbidden")) process.off("exit", remind);
      throw error;
    });
    try {
      await client.evict(pod);
      await pause(systemClock, CORDON_MS, hurry);
    } finally {
      await cordon(false);
      process.off("exit", remind);
    }
  }

  #claimOf(pod: string): Place {
    return { kind: "PersistentVolumeClaim", namespace: this.#pods.namespace, name: `${DATA_CLAIM}-${pod}` };
  }

  [Symbol.dispose](): void {
    this.#pods.close();
  }
}

function findingsOf({ metadata, spec, status }: PaxosCluster, pods: readonly V1Pod[]): readonly string[] {
  if (status?.observedGeneration !== metadata.generation) return ["The controller has not seen the latest spec."];
  const isReady = (pod: V1Pod): boolean =>
    runs(pod) && pod.status?.conditions?.find(({ type }) => type === "Ready")?.status === "True";
  const troubles = (status.conditions ?? []).filter(
    ({ type, status }) => ["Degraded", "Reconciling", "Stalled"].includes(type) && status === "True",
  );
  return [
    ...(pods.length === spec.replicas ? [] : [`There are ${pods.length} pods, not ${spec.replicas}.`]),
    ...pods.filter((pod) => !isReady(pod)).map((pod) => `${nameOf(pod)} is not ready.`),
    ...new Set(troubles.filter((it) => !isUnmetField(it)).map(({ message }) => message)),
  ];
}

/** Whether a condition says that the spec cannot be met, as when somebody deletes a Secret. No fault causes that. */
function isUnmetField({ type, reason }: Condition): boolean {
  return type === "Degraded" && reason === "SpecUnmet";
}

function runs({ metadata, status }: V1Pod): boolean {
  const started = status?.containerStatuses?.every(({ state }) => state?.running !== undefined) === true;
  return started && metadata?.deletionTimestamp === undefined;
}

/** An error for something that stops the chaos run but is no failure of the cluster, such as a cordoned node. */
const obstacle = (text: string): SynodError => new SynodError("SYNOD_ERR_UNHEALTHY", text);
const nameOf = (pod: V1Pod): string => pod.metadata?.name ?? "";
const nodeOf = (pod: V1Pod): Place => ({ kind: "Node", name: pod.spec?.nodeName });
