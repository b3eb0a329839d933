import type { KubeConfig, V1Pod } from "@kubernetes/client-node";
import { EventEmitter } from "node:events";
import { pause } from "../../base/time/clock.ts";
import { KubeClient } from "../../controller/kube/client.ts";
import { PodTunnel } from "../../controller/kube/pod-tunnel.ts";
import { selectorText } from "../../controller/manifests/labels.ts";
import { MEMBER_PORT } from "../../controller/resource/names.ts";
import type { LocalNode } from "../dev/local-node.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { systemClock } from "../../base/system/system-clock.ts";

/** The pause after each poll, so a slow answer only makes the polls rarer. */
const POLL_MS = 1_000;

/** The actions on a member's pod. Kubernetes replaces the pod immediately. */
export const POD_ACTIONS = ["kill", "stop"] as const;

interface Member {
  readonly node: LocalNode;
  readonly uid: string;
}

/** The members of a cluster on Kubernetes, presented as local nodes. Emits `change` when a pod changes. */
export class PodNodes extends EventEmitter<{ change: [] }> {
  readonly #config: KubeConfig;
  readonly #client: KubeClient;
  readonly #namespace: string;
  readonly #cluster: string;
  readonly #closing = new AbortController();
  readonly #tunnels = new Map<string, PodTunnel>();
  #members = new Map<string, Member>();

  constructor(config: KubeConfig, namespace: string, cluster: string) {
    super();
    this.#config = config;
    this.#client = new KubeClient(config);
    this.#namespace = namespace;
    this.#cluster = cluster;
  }

  /** Throws the API server's error, and `SYNOD_ERR_BAD_REQUEST` if the cluster has no pods. */
  async open(): Promise<void> {
    await this.#poll();
    if (this.#members.size === 0)
      throw new SynodError(
        "SYNOD_ERR_BAD_REQUEST",
        `The cluster ${this.#namespace}/${this.#cluster} has no pods. See \`kubectl get synod -A\`.`,
      );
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

  /**
   * Deletes the pod, either immediately or after its member has handed over leadership. Needs permission to delete
   * pods.
   */
  async act(name: string, action: (typeof POD_ACTIONS)[number]): Promise<void> {
    const member = this.#members.get(name);
    if (member === undefined) throw new SynodError("SYNOD_ERR_NO_ROUTE", `There is no pod ${name}.`);
    const place = { kind: "Pod", namespace: this.#namespace, name } as const;
    const graceSeconds = action === "kill" ? 0 : undefined;
    await this.#client.delete(place, { uid: member.uid }, "Background", graceSeconds);
  }

  async #follow(): Promise<void> {
    const { signal } = this.#closing;
    for (;;) {
      await pause(systemClock, POLL_MS, signal);
      if (signal.aborted) return;
      // Keep showing the members if the API server is briefly unavailable.
      await this.#poll().catch(() => {});
    }
  }

  async #poll(): Promise<void> {
    const place = { kind: "Pod", namespace: this.#namespace } as const;
    const { items } = await this.#client.list<V1Pod>(place, { labelSelector: selectorText(this.#cluster) });
    const members = new Map<string, Member>();
    for (const pod of items) members.set(pod.metadata?.name ?? "", await this.#memberOf(pod));
    this.#members = new Map([...members].toSorted(([a], [b]) => a.localeCompare(b, "en", { numeric: true })));
    this.emit("change");
  }

  async #memberOf({ metadata, status }: V1Pod): Promise<Member> {
    const { name = "", uid = "", deletionTimestamp } = metadata ?? {};
    const isRunning = status?.phase === "Running" && deletionTimestamp === undefined;
    // A tunnel finds its pod by name, so a client's endpoints stay valid when the pod is replaced.
    const tunnel = this.#tunnels.get(name) ?? (await PodTunnel.open(this.#config, this.#namespace, name, MEMBER_PORT));
    this.#tunnels.set(name, tunnel);
    if (this.#closing.signal.aborted) tunnel.close();
    return { uid, node: { name, pid: null, url: tunnel.url, state: isRunning ? "running" : "stopped" } };
  }
}
