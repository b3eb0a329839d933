import type { V1Pod } from "@kubernetes/client-node";
import { MEMBER_PORT } from "../../../src/base/defaults.ts";
import type { KeyRing } from "../../../src/security/cluster-key/key-ring.ts";
import { defaultFetch } from "../../../src/security/credentials/authenticated-fetch.ts";
import { type Call, send } from "../../../src/engine/calls/http-call.ts";
import { MemberClient } from "../../../src/engine/calls/member-client.ts";
import type { Members, Status } from "../../../src/api/types.ts";
import { ringOf } from "../../../src/controller/member-api/cluster-keys.ts";
import { readKeys } from "../../../src/controller/reconcile/key-secret.ts";
import { claimName, namesOf, ordinalOf, podName } from "../../../src/controller/resource/names.ts";
import {
  type ConditionType,
  GROUP,
  type PaxosCluster,
  PLURAL,
} from "../../../src/controller/resource/paxos-cluster.ts";
import type { Api } from "./api.ts";
import { kubectl } from "./kubectl.ts";
import { withMemberUrl } from "./member-connection.ts";
import type { Mirror } from "./mirror.ts";
import { until } from "./until.ts";
import type { View } from "./view.ts";

/** The full resource name. A short name can be ambiguous on a shared cluster. */
const RESOURCE = `${PLURAL}.${GROUP}` as const;

type Kind = "pod" | "pvc" | "secret" | "configmap" | "service" | "statefulset" | typeof RESOURCE;

/** One PaxosCluster, observed through its Kubernetes objects and its members' HTTP API. */
export class PaxosUnderTest {
  readonly name: string;
  readonly namespace: string;
  readonly view: View;
  readonly api: Api;

  constructor(api: Api, view: View, namespace: string, name: string) {
    this.api = api;
    this.view = view;
    this.namespace = namespace;
    this.name = name;
  }

  get names(): ReturnType<typeof namesOf> {
    return namesOf(this.name);
  }

  /** The PaxosCluster. Throws if it does not exist. */
  get resource(): PaxosCluster {
    const resource = this.view.clusters.named(this.name);
    if (resource === null) throw new Error(`there is no PaxosCluster ${this.name}`);
    return resource;
  }

  /** The members' pods, sorted by ordinal. */
  get pods(): readonly V1Pod[] {
    return this.view.pods.all.filter(({ metadata }) => ordinalOf(this.name, metadata?.name ?? "") !== null);
  }

  pod(name: string): V1Pod {
    const pod = this.view.pods.named(name);
    if (pod === null) throw new Error(`there is no pod ${name}`);
    return pod;
  }

  /** `host:port` of the first `count` members, for clients in any namespace. */
  addresses(count: number): readonly string[] {
    const { members } = this.names;
    return Array.from(
      { length: count },
      (_, ordinal) => `${podName(this.name, ordinal)}.${members}.${this.namespace}.svc:${MEMBER_PORT}`,
    );
  }

  /** The content of the leader ConfigMap. */
  get published(): Readonly<Record<string, string>> {
    return this.view.configMaps.named(this.names.leaderConfigMap)?.data ?? {};
  }

  condition(
    type: ConditionType,
  ): { readonly status: string; readonly reason: string; readonly message: string } | null {
    return (
      this.view.clusters.named(this.name)?.status?.conditions?.find((condition) => condition.type === type) ?? null
    );
  }

  kubectl(...args: readonly string[]): Promise<string> {
    return kubectl(["-n", this.namespace, ...args], { timeoutMs: 180_000 });
  }

  /** Runs `kubectl patch` on the spec. Resolves when the view shows the change. */
  async patchSpec(spec: object): Promise<void> {
    await this.kubectl("patch", RESOURCE, this.name, "--type=merge", "-p", JSON.stringify({ spec }));
    await this.#untilSeen();
  }

  /** Runs `kubectl scale`. Resolves when the view shows the change. */
  async scale(replicas: number): Promise<void> {
    await this.kubectl("scale", `${RESOURCE}/${this.name}`, `--replicas=${replicas}`);
    await this.#untilSeen();
  }

  /** Deletes an object. Resolves when the view no longer shows it, or shows a new one of the same name. */
  delete(kind: Kind, name: string, ...options: readonly string[]): Promise<void> {
    return this.#untilGone(kind, name, () => this.kubectl("delete", kind, name, "--wait=false", ...options));
  }

  /** Deletes a member's pod together with its volume. */
  async deleteWithVolume(pod: string): Promise<void> {
    const claim = claimName(this.name, ordinalOf(this.name, pod) ?? 0);
    await this.#untilGone("pvc", claim, async () => {
      // The claim comes first, or the next pod could still use it.
      await this.kubectl("delete", "pvc", claim, "--wait=false");
      await this.delete("pod", pod);
    });
  }

  /** Deletes a pod without kubectl, whose CPU time would distort measurements. */
  deletePod(name: string): Promise<void> {
    return this.#untilGone("pod", name, () =>
      this.api.text(`/api/v1/namespaces/${this.namespace}/pods/${name}`, { method: "DELETE" }),
    );
  }

  async #untilGone(kind: Kind, name: string, remove: () => Promise<unknown>): Promise<void> {
    const mirror = this.#mirrorOf(kind);
    const uid = mirror.named(name)?.metadata?.uid;
    await remove();
    await this.view.until(`${kind} ${name} is gone`, 120_000, () =>
      mirror.named(name)?.metadata?.uid === uid ? "it is still there" : null,
    );
  }

  #mirrorOf(kind: Kind): Mirror {
    const { pods, claims, secrets, configMaps, services, statefulSets, clusters } = this.view;
    return {
      pod: pods,
      pvc: claims,
      secret: secrets,
      configmap: configMaps,
      service: services,
      statefulset: statefulSets,
      [RESOURCE]: clusters,
    }[kind] as Mirror;
  }

  /** Deletes the PaxosCluster. Resolves when it is gone. */
  async deleteResource(): Promise<void> {
    await this.delete(RESOURCE, this.name);
  }

  async #untilSeen(): Promise<void> {
    const { generation } = JSON.parse(await this.kubectl("get", RESOURCE, this.name, "-o", "jsonpath={.metadata}")) as {
      generation: number;
    };
    await this.view.until(`generation ${generation} of ${this.name} is seen`, 30_000, () =>
      this.resource.metadata.generation >= generation ? null : `it is ${this.resource.metadata.generation}`,
    );
  }

  /** The keys in the cluster's Secret. Null while there is none. */
  get keys(): KeyRing | null {
    const keys = readKeys(this.view.secrets.named(this.names.keySecret) ?? {});
    return keys === null ? null : ringOf(keys);
  }

  /** Sends a request with the cluster key to the member in a pod. The default is a GET. */
  async ask<T>(pod: string, path: string, call: Partial<Call> = {}): Promise<T> {
    const fetch = defaultFetch(this.keys);
    const { body } = await withMemberUrl(this.pod(pod), (url) =>
      send({ method: "GET", url: new URL(path, url), timeoutMs: 3_000, fetch, ...call }),
    );
    return JSON.parse(body.toString("utf8")) as T;
  }

  /** The status of every member that answers. */
  async statuses(): Promise<readonly Status[]> {
    const asked = await Promise.allSettled(
      this.pods.map((pod) => this.ask<Status>(pod.metadata?.name ?? "", "/v1/status")),
    );
    return asked.flatMap((answer) => (answer.status === "fulfilled" ? [answer.value] : []));
  }

  /** Waits for a leader. Resolves with its name, which is also the name of its pod. */
  async leader(boundMs = 30_000): Promise<string> {
    let leader = "";
    await until(`${this.name} has a leader`, boundMs, async () => {
      const leading = (await this.statuses())
        .filter(({ role }) => role === "leader")
        .sort((a, b) => b.ballot.round - a.ballot.round);
      leader = leading[0]?.name ?? "";
      return leader === "" ? "nobody leads" : null;
    });
    return leader;
  }

  async makeLeader(pod: string): Promise<void> {
    const { id, role } = await this.ask<Status>(pod, "/v1/status");
    if (role === "leader") return;
    await withMemberUrl(this.pod(pod), (url) =>
      new MemberClient(url, { timeoutMs: 30_000, fetch: defaultFetch(this.keys) }).transferLeadership(id),
    );
  }

  async followers(): Promise<readonly string[]> {
    const leader = await this.leader();
    return this.pods.map((pod) => pod.metadata?.name ?? "").filter((name) => name !== leader);
  }

  /**
   * Resolves when the cluster matches its spec, according to the PaxosCluster's status, the pods, and the members
   * themselves.
   */
  async untilFullStrength(boundMs: number): Promise<number> {
    const beginMs = performance.now();
    for (;;) {
      await this.view.until(`${this.name} at full strength`, Math.max(1, boundMs - (performance.now() - beginMs)), () =>
        this.#missingInView(),
      );
      const leftMs = Math.max(1, boundMs - (performance.now() - beginMs));
      await until(`the members of ${this.name} at full strength`, leftMs, async () =>
        this.#missingInView() === null ? this.#missingInMembers() : null,
      );
      // The objects may have changed while the members were asked.
      if (this.#missingInView() === null) return performance.now() - beginMs;
    }
  }

  /** The reason why the objects are not as expected yet, or null. */
  #missingInView(): string | null {
    const resource = this.view.clusters.named(this.name);
    if (resource === null) return "there is no resource";
    if (!this.view.fresh) return "the API server does not answer";
    const { metadata, spec, status } = resource;
    const describe = (type: ConditionType): string =>
      `${type} is ${this.condition(type)?.status ?? "missing"}: ${this.condition(type)?.message ?? ""}`;
    const set = this.view.statefulSets.named(this.name);
    if (set?.spec?.replicas !== spec.replicas) return `the StatefulSet has ${set?.spec?.replicas ?? "no"} replicas`;
    const pods = this.pods.map(podState);
    if (pods.length !== spec.replicas || pods.some((state) => !state.endsWith("ready")))
      return `pods: ${pods.join(", ")}`;
    if (status?.observedGeneration !== metadata.generation) return "the status is of an earlier generation";
    if (this.condition("Ready")?.status !== "True") return describe("Ready");
    if (this.condition("Quorate")?.status !== "True") return describe("Quorate");
    if (this.condition("Degraded")?.status === "True") return describe("Degraded");
    if (spec.paused !== true && this.condition("Reconciling")?.status !== "False") return describe("Reconciling");
    const voters = status.members?.filter(({ role, caughtUp }) => role === "voter" && caughtUp) ?? [];
    return voters.length === spec.replicas && status.members?.length === spec.replicas
      ? null
      : `members: ${JSON.stringify(status.members)}`;
  }

  async #missingInMembers(): Promise<string | null> {
    const { replicas } = this.resource.spec;
    const statuses = await this.statuses();
    if (statuses.length !== replicas) return `${statuses.length} members answer`;
    const leader = statuses.find(({ role }) => role === "leader")?.name;
    if (leader === undefined) return "nobody leads";
    const { members, pending } = await this.ask<Members>(leader, "/v1/members");
    const running = new Set(statuses.map(({ id }) => id));
    const healthy = members.filter(
      ({ id, role, caughtUp }) => role === "voter" && caughtUp === true && running.has(id),
    );
    if (members.length !== replicas || healthy.length !== replicas)
      return `the configuration is ${JSON.stringify(members)}`;
    return pending === false ? null : "a change of the configuration is pending";
  }
}

/** "x-0 ready", or the reason why it is not ready. */
export function podState(pod: V1Pod): string {
  const name = pod.metadata?.name ?? "";
  if (pod.metadata?.deletionTimestamp !== undefined) return `${name} terminating`;
  if (isReady(pod)) return `${name} ready`;
  const waiting = pod.status?.containerStatuses?.find(({ state }) => state?.waiting !== undefined)?.state?.waiting
    ?.reason;
  return `${name} ${waiting ?? pod.status?.phase ?? "without a status"}, not yet`;
}

export function isReady(pod: V1Pod): boolean {
  return pod.status?.conditions?.some(({ type, status }) => type === "Ready" && status === "True") ?? false;
}
