import type { KubeConfig, V1Pod } from "@kubernetes/client-node";
import { EventEmitter } from "node:events";
import { MEMBER_PORT } from "../base/defaults.ts";
import { pause } from "../base/time/clock.ts";
import { compareMemberNames } from "../paxos/ids.ts";
import { KubeClient } from "../controller/kube/client.ts";
import { isOutcome } from "../controller/kube/kube-error.ts";
import { PodTunnel } from "../controller/kube/pod-tunnel.ts";
import { selectorText } from "../controller/manifests/labels.ts";
import type { LocalNode } from "../local/local-node.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import { systemClock } from "../base/system/system-clock.ts";

/** The pause between two reads of the cluster's pods. */
const POLL_MS = 1_000;

/** The actions on a member's pod. Kubernetes replaces the pod immediately. */
export const POD_ACTIONS = ["kill", "stop"] as const;

interface Member {
  readonly node: LocalNode;
  readonly pod: V1Pod;
}

/** The members of a cluster on Kubernetes, presented as local nodes. Emits `change` when a pod changes. */
export class PodNodes extends EventEmitter<{ change: [] }> {
  readonly client: KubeClient;
  readonly namespace: string;
  readonly cluster: string;
  /** The context of the kubeconfig. */
  readonly context: string;
  readonly #config: KubeConfig;
  readonly #closing = new AbortController();
  readonly #tunnels = new Map<string, PodTunnel>();
  #members = new Map<string, Member>();
  #polled: Promise<readonly V1Pod[]> = Promise.resolve([]);

  constructor(config: KubeConfig, namespace: string, cluster: string) {
    super();
    this.#config = config;
    this.client = new KubeClient(config);
    this.namespace = namespace;
    this.cluster = cluster;
    this.context = config.getCurrentContext();
  }

  /** Throws the API server's error, and `SYNOD_ERR_BAD_REQUEST` if the cluster has no pods. */
  async open(): Promise<void> {
    await this.refresh();
    if (this.#members.size === 0)
      throw new SynodError(
        "SYNOD_ERR_BAD_REQUEST",
        `The cluster ${this.namespace}/${this.cluster} has no pods. See \`kubectl get synod -A\`.`,
      );
    // Check the permission to forward ports, because a forbidden tunnel just closes. This GET always fails, but its
    // error shows whether it was forbidden.
    const place = { kind: "Pod", namespace: this.namespace, name: this.list()[0]?.name } as const;
    await this.client.get({ ...place, subresource: "portforward" }).catch((error: unknown) => {
      if (!isOutcome(error, "forbidden")) return;
      this.close();
      throw error;
    });
    void this.#follow();
  }

  close(): void {
    this.#closing.abort();
    for (const tunnel of this.#tunnels.values()) tunnel.close();
  }

  list(): readonly LocalNode[] {
    return [...this.#members.values()].map(({ node }) => node);
  }

  reachable(): readonly LocalNode[] {
    return this.list().filter(({ state }) => state === "running");
  }

  /** The pod as last seen. Throws `SYNOD_ERR_NO_ROUTE` if there is none. */
  pod(name: string): V1Pod {
    const member = this.#members.get(name);
    if (member === undefined) throw new SynodError("SYNOD_ERR_NO_ROUTE", `There is no pod ${name}.`);
    return member.pod;
  }

  /**
   * Deletes the pod, either immediately or after its member has handed over leadership. Needs permission to delete
   * pods.
   */
  async act(name: string, action: (typeof POD_ACTIONS)[number]): Promise<void> {
    const place = { kind: "Pod", namespace: this.namespace, name } as const;
    const graceSeconds = action === "kill" ? 0 : undefined;
    await this.client.delete(place, { uid: this.pod(name).metadata?.uid ?? "" }, "Background", graceSeconds);
  }

  async #follow(): Promise<void> {
    const { signal } = this.#closing;
    for (;;) {
      await pause(systemClock, POLL_MS, signal);
      if (signal.aborted) return;
      // Keep showing the members if the API server is briefly unavailable.
      await this.refresh().catch(() => {});
    }
  }

  /** Reads the pods again. Calls run one at a time, so that an old list never replaces a newer one. */
  refresh(): Promise<readonly V1Pod[]> {
    return (this.#polled = this.#polled.catch(() => {}).then(() => this.#poll()));
  }

  async #poll(): Promise<readonly V1Pod[]> {
    const place = { kind: "Pod", namespace: this.namespace } as const;
    const { items } = await this.client.list<V1Pod>(place, { labelSelector: selectorText(this.cluster) });
    const members = new Map<string, Member>();
    for (const pod of items) members.set(pod.metadata?.name ?? "", await this.#memberOf(pod));
    this.#members = new Map([...members].toSorted(([a], [b]) => compareMemberNames(a, b)));
    this.emit("change");
    return items;
  }

  async #memberOf(pod: V1Pod): Promise<Member> {
    const { name = "", deletionTimestamp } = pod.metadata ?? {};
    const isRunning = pod.status?.phase === "Running" && deletionTimestamp === undefined;
    // Reuse the tunnel when a pod is replaced. It finds the pod by name, so a client's endpoints stay valid.
    const tunnel = this.#tunnels.get(name) ?? (await PodTunnel.open(this.#config, this.namespace, name, MEMBER_PORT));
    this.#tunnels.set(name, tunnel);
    if (this.#closing.signal.aborted) tunnel.close();
    return { pod, node: { name, pid: null, url: tunnel.url, state: isRunning ? "running" : "stopped" } };
  }
}
