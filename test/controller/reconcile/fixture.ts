import type { KubernetesObject, V1Secret } from "@kubernetes/client-node";
import { filesOf } from "../../../src/controller/credentials/files.ts";
import { KubeClient } from "../../../src/controller/kube/client.ts";
import type { EventText } from "../../../src/controller/kube/event-recorder.ts";
import { memberLabels } from "../../../src/controller/manifests/labels.ts";
import { plan } from "../../../src/controller/plan/plan.ts";
import type { Action, Plan } from "../../../src/controller/plan/actions.ts";
import type { Observed } from "../../../src/controller/plan/observed.ts";
import { readKeys } from "../../../src/controller/reconcile/key-secret.ts";
import { LeaderConfigMap } from "../../../src/controller/reconcile/leader-config-map.ts";
import { Reconciler } from "../../../src/controller/reconcile/reconciler.ts";
import { ringOf } from "../../../src/controller/member-api/cluster-keys.ts";
import type { PaxosCluster } from "../../../src/controller/resource/paxos-cluster.ts";
import { FakeApiServer } from "../../support/fake-api-server.ts";
import { FakeMember } from "../../support/fake-member.ts";
import { ManualClock } from "../../support/manual-clock.ts";

export const CORE = "/api/v1/namespaces/n";
export const APPS = "/apis/apps/v1/namespaces/n";
export const CLUSTERS = "/apis/synod.dev/v1alpha1/namespaces/n/paxosclusters";
export const memberIdOf = (ordinal: number): string => String(ordinal + 1).repeat(32);

/** A fake API server and fake members, with a reconciler between them. `runPods` does the work of Kubernetes itself. */
export class Fixture {
  readonly server: FakeApiServer;
  readonly members: FakeMember[];
  readonly clock = new ManualClock();
  readonly events: EventText[] = [];
  readonly client: KubeClient;
  held = true;

  private constructor(server: FakeApiServer, members: FakeMember[]) {
    this.server = server;
    this.members = members;
    this.client = new KubeClient(server.config);
    for (const member of members)
      member.readFile = (name) => filesOf(server.get(`${CORE}/secrets`, "x-key") ?? null)[name] ?? "";
  }

  static async start(replicas: number): Promise<Fixture> {
    const server = await FakeApiServer.start();
    const members = await Promise.all(
      Array.from({ length: replicas }, (_, ordinal) => FakeMember.start(`x-${ordinal}`, memberIdOf(ordinal))),
    );
    server.put(CLUSTERS, {
      apiVersion: "synod.dev/v1alpha1",
      kind: "PaxosCluster",
      metadata: { name: "x" },
      spec: { replicas, image: "synod:1", storage: { size: "64Mi" } },
    } as KubernetesObject);
    return new Fixture(server, members);
  }

  async close(): Promise<void> {
    await Promise.all([this.server.close(), ...this.members.map((member) => member.close())]);
  }

  get cluster(): PaxosCluster {
    return this.server.get(CLUSTERS, "x") as unknown as PaxosCluster;
  }

  readonly assertHeld = (): void => {
    if (!this.held) throw new Error("not held");
  };

  readonly urlOf = ({ name }: { readonly name: string }): string =>
    this.members[Number(name.slice(2))]?.url ?? "http://127.0.0.1:1";

  reconciler(by: (observed: Observed) => Plan = plan, clusterDomain: string | null = null): Reconciler {
    const { client, clock, urlOf, assertHeld } = this;
    const recorder = { record: (_: unknown, text: EventText): void => void this.events.push(text) };
    return new Reconciler({
      client,
      clock,
      plan: by,
      urlOf,
      recorder,
      leaderConfigMap: new LeaderConfigMap(client, assertHeld),
      assertHeld,
      clusterDomain,
    });
  }

  /** Creates a pod and a claim for each member, and marks the StatefulSet as processed. */
  runPods(): void {
    for (const { name } of this.members) {
      this.server.put(`${CORE}/persistentvolumeclaims`, claim(`data-${name}`));
      this.server.put(`${CORE}/pods`, pod(name));
    }
    const set = this.server.get(`${APPS}/statefulsets`, "x");
    if (set !== undefined)
      this.server.put(`${APPS}/statefulsets`, {
        ...set,
        status: { observedGeneration: 1, updateRevision: "r1" },
      } as KubernetesObject);
  }

  /** Stores the bootstrap record of a Paxos cluster whose only voter is x-0. */
  recordBootstrap(cluster: string): void {
    const data = { cluster, voters: JSON.stringify([{ id: memberIdOf(0), name: "x-0", address: "x-0:7400" }]) };
    const record = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "x-bootstrap" }, data };
    this.server.put(`${CORE}/configmaps`, record);
  }

  /** Makes the given member the leader. */
  elect(ordinal: number, round: number): void {
    for (const member of this.members) {
      member.leader = { name: `x-${ordinal}`, round, memberId: memberIdOf(ordinal) };
      if (member.role !== "fenced") member.role = member.name === `x-${ordinal}` ? "leader" : "follower";
    }
  }

  /** Gives the members the keys from the Secret, as a kubelet does. */
  mountKeys(): void {
    const keys = readKeys((this.server.get(`${CORE}/secrets`, "x-key") ?? {}) as V1Secret);
    for (const member of this.members) member.keys = keys === null ? null : ringOf(keys);
  }

  /** Brings the cluster to a state in which it is bootstrapped, led by x-0, and needs no further action. */
  async settle(): Promise<Reconciler> {
    const reconciler = this.reconciler();
    await reconciler.pass("n/x");
    this.runPods();
    this.mountKeys();
    for (let pass = 0; pass < 4; pass++) {
      await reconciler.pass("n/x");
      if (this.members.every(({ cluster }) => cluster !== null)) this.elect(0, 1);
    }
    return reconciler;
  }
}

export function pod(name: string): KubernetesObject {
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name, labels: { ...memberLabels("x"), "controller-revision-hash": "r1" } },
    status: {
      podIP: "10.0.0.1",
      conditions: [{ type: "Ready", status: "True" }],
      containerStatuses: [{ name: "synod", state: { running: {} } }],
    },
  } as KubernetesObject;
}

export function claim(name: string): KubernetesObject {
  return {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { name, labels: memberLabels("x") },
    spec: { resources: { requests: { storage: "64Mi" } } },
  } as KubernetesObject;
}

export function planOf(...actions: Action[]): () => Plan {
  return () => ({ actions, notices: [], status: null, againMs: null });
}
