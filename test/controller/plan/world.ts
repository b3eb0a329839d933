import type { KubernetesObject, V1StatefulSetSpec } from "@kubernetes/client-node";
import { memberAddress, podName } from "../../../src/controller/resource/names.ts";
import type { PaxosCluster } from "../../../src/controller/resource/paxos-cluster.ts";
import type {
  Observed,
  ObservedBootstrap,
  ObservedConfiguration,
  ObservedMember,
  ObservedPod,
  ObservedSecret,
} from "../../../src/controller/plan/observed.ts";
import { SeededRandom } from "../../../src/simulation/scenario/seeded-random.ts";
import { CREDENTIALS, SECURITY } from "./observation.ts";

export type Fence = NonNullable<ObservedMember["fence"]>;

/** The data on a member's disk. */
export interface Volume {
  memberId: string;
  cluster: string | null;
  fence: Fence | null;
  /** The member knows that it was removed. */
  removed: boolean;
  /** The last acknowledged write that it contains. */
  data: number;
}

export interface Claim {
  readonly uid: string;
  readonly ordinal: number;
  terminating: boolean;
  owned: boolean;
  size: string;
  /** The node that the volume is local to. Null until a pod with the claim is scheduled. */
  node: string | null;
  /** Null until a pod has used the claim. */
  volume: Volume | null;
}

export interface Pod {
  readonly uid: string;
  readonly ordinal: number;
  readonly revision: string;
  readonly image: string;
  readonly createdMs: number;
  node: string | null;
  running: boolean;
  startedMs: number;
  ready: boolean;
  terminating: boolean;
  label: boolean;
  announced: { key: string; atMs: number } | null;
  keys: string[];
}

export interface GroupMember {
  readonly id: string;
  readonly name: string;
  readonly address: string;
  voter: boolean;
  caughtUp: boolean;
}

/** The state of one Paxos cluster: its configuration and its leader. */
export interface Group {
  readonly cluster: string;
  slot: number;
  members: GroupMember[];
  removed: string[];
  pending: boolean;
  leader: string | null;
  round: number;
  /** The last acknowledged write. */
  written: number;
}

/** Broken images. */
export const BAD_IMAGES = ["missing", "crashing", "unready"] as const;

/**
 * A small model of a Kubernetes cluster with one PaxosCluster: the StatefulSet controller, kubelets, volumes, and
 * members whose leader refuses the same changes as a real one. All events are drawn from one seed. One tick is one
 * second.
 */
export class World {
  readonly random: SeededRandom;
  cluster: PaxosCluster;
  nowMs = 1_700_000_000_000;
  objects = new Map<string, KubernetesObject>();
  specObserved = false;
  claims = new Map<number, Claim>();
  pods = new Map<number, Pod>();
  /** Each volume gets a node of its own. A deleted node may register again, with its volume. */
  brokenNodes = new Map<string, "down" | "drained" | "deleted">();
  /** When each member last took part. */
  heardAtMs = new Map<string, number>();
  groups = new Map<string, Group>();
  bootstrap: ObservedBootstrap | null = null;
  secret: ObservedSecret | null = null;
  violations: string[] = [];
  /** The current actions were planned from an outdated observation. */
  stale = false;
  /** The probability that the response to `addLearner` is lost. */
  unreliable = 0;
  /** The key that the controller would remember if the Secret were lost. */
  rememberedKey: string | null = null;
  #ids = 0;
  #template: object | null = null;
  #revision = "";

  constructor(seed: number, cluster: PaxosCluster) {
    this.random = new SeededRandom(seed);
    this.cluster = cluster;
  }

  id(kind: string): string {
    return `${kind}-${(this.#ids += 1)}`;
  }

  get name(): string {
    return this.cluster.metadata.name;
  }

  get statefulSet(): { uid: string; spec: V1StatefulSetSpec } | null {
    const live = this.objects.get(`StatefulSet/${this.name}`) as
      | (KubernetesObject & { spec: V1StatefulSetSpec })
      | undefined;
    return live === undefined ? null : { uid: live.metadata?.uid ?? "", spec: live.spec };
  }

  /** The revision of the StatefulSet's template. Equal templates have equal revisions. */
  get revision(): string {
    const template = this.statefulSet?.spec.template ?? null;
    if (template !== this.#template) [this.#template, this.#revision] = [template, JSON.stringify(template)];
    return this.#revision;
  }

  /** The cluster that the bootstrap record names. */
  get group(): Group | null {
    return this.bootstrap === null ? null : (this.groups.get(this.bootstrap.cluster) ?? null);
  }

  /** The volume of a running member. */
  volumeOf(pod: Pod): Volume | null {
    return pod.running ? (this.claims.get(pod.ordinal)?.volume ?? null) : null;
  }

  /** Whether the member with this id runs and takes part. */
  isLive(group: Group, id: string): boolean {
    return [...this.pods.values()].some((pod) => {
      const volume = this.volumeOf(pod);
      return volume !== null && volume.memberId === id && volume.cluster === group.cluster && volume.fence === null;
    });
  }

  hasQuorum(group: Group, members = group.members): boolean {
    const voters = members.filter(({ voter }) => voter);
    return voters.filter(({ id }) => this.isLive(group, id)).length >= Math.floor(voters.length / 2) + 1;
  }

  /** Whether the member's data is intact, so that it can come back. */
  isIntact({ id, name }: GroupMember): boolean {
    return [...this.claims.values()].some(
      ({ ordinal, volume }) =>
        podName(this.name, ordinal) === name &&
        volume?.memberId === id &&
        (volume.fence === null || volume.fence.kind === "disk"),
    );
  }

  tick(): void {
    this.nowMs += 1_000;
    this.#collectGarbage();
    this.#runStatefulSet();
    for (const pod of [...this.pods.values()]) if (this.random.chance(0.7)) this.#runPod(pod);
    for (const claim of [...this.claims.values()])
      if (claim.terminating && (this.pods.get(claim.ordinal)?.node ?? null) === null) this.claims.delete(claim.ordinal);
    for (const group of this.groups.values()) this.#runGroup(group);
    for (const pod of this.pods.values()) pod.ready = this.#isReady(pod);
  }

  /** Deletes the objects of a deleted PaxosCluster. */
  #collectGarbage(): void {
    for (const [key, { metadata }] of this.objects) {
      if (metadata?.ownerReferences?.some(({ uid }) => uid !== this.cluster.metadata.uid) === true)
        this.objects.delete(key);
    }
  }

  #runStatefulSet(): void {
    const set = this.statefulSet;
    if (set === null) return;
    if (this.random.chance(0.7)) this.specObserved = true;
    const { replicas = 0 } = set.spec;
    for (const pod of this.pods.values()) if (pod.ordinal >= replicas) pod.terminating = true;
    for (let ordinal = 0; ordinal < replicas; ordinal++) {
      if (this.claims.get(ordinal)?.terminating === true || !this.random.chance(0.7)) continue;
      if (!this.claims.has(ordinal)) {
        const size = set.spec.volumeClaimTemplates?.[0]?.spec?.resources?.requests?.["storage"] ?? "";
        this.claims.set(ordinal, {
          uid: this.id("claim"),
          ordinal,
          terminating: false,
          owned: false,
          size,
          node: null,
          volume: null,
        });
      }
      if (this.pods.has(ordinal)) continue;
      this.pods.set(ordinal, {
        uid: this.id("pod"),
        ordinal,
        revision: this.revision,
        image: set.spec.template.spec?.containers[0]?.image ?? "",
        createdMs: this.nowMs,
        node: null,
        running: false,
        startedMs: 0,
        ready: false,
        terminating: false,
        label: false,
        announced: null,
        keys: [],
      });
    }
  }

  #runPod(pod: Pod): void {
    if (this.brokenNodes.get(pod.node ?? "") === "down") return;
    if (pod.terminating) return void this.pods.delete(pod.ordinal);
    const claim = this.claims.get(pod.ordinal);
    if (claim?.terminating === false && !this.brokenNodes.has(claim.node ?? ""))
      pod.node = claim.node ??= this.id("node");
    if (pod.node === null) return;
    if (
      !pod.running &&
      claim !== undefined &&
      this.secret !== null &&
      pod.image !== "missing" &&
      pod.image !== "crashing"
    ) {
      pod.running = true;
      pod.startedMs = this.nowMs;
      pod.keys = [];
      claim.volume ??= this.blankVolume();
    }
    // A member whose disk failed exits. The kubelet restarts it, and the disk may work again.
    if (pod.running && claim?.volume?.fence?.kind === "disk" && this.random.chance(0.7)) claim.volume.fence = null;
    if (pod.running && this.secret !== null) {
      const { current, previous } = this.secret;
      const known = [current, ...(previous === null ? [] : [previous]), ...pod.keys];
      pod.keys = [...new Set(known)].slice(0, 4);
    }
  }

  blankVolume(): Volume {
    return { memberId: this.id("memberId"), cluster: null, fence: null, removed: false, data: 0 };
  }

  #runGroup(group: Group): void {
    for (const { id } of group.members) if (this.isLive(group, id)) this.heardAtMs.set(id, this.nowMs);
    const led =
      group.leader !== null &&
      this.hasQuorum(group) &&
      this.isLive(group, group.leader) &&
      group.members.some(({ id, voter }) => voter && id === group.leader);
    if (!led) {
      group.leader = null;
      if (!this.hasQuorum(group) || this.random.chance(0.3)) return;
      group.leader = this.random.pick(group.members.filter(({ id, voter }) => voter && this.isLive(group, id))).id;
      group.round += 1;
    }
    this.#write(group);
    if (group.pending && this.random.chance(0.6)) this.#finishChange(group);
    for (const pod of this.pods.values()) {
      const volume = this.volumeOf(pod);
      if (
        volume !== null &&
        volume.cluster === group.cluster &&
        group.members.every(({ id }) => id !== volume.memberId)
      )
        volume.removed = true;
    }
    for (const member of group.members) {
      if (!this.isLive(group, member.id)) member.caughtUp = false;
      else if (this.random.chance(0.5)) this.#catchUp(group, member);
    }
  }

  /** A write is acknowledged once a majority has it. Which other members have it is random. */
  #write(group: Group): void {
    const voters = group.members.filter(({ voter }) => voter);
    const live = voters.filter(({ id }) => this.isLive(group, id));
    group.written += 1;
    const spare = live.length - (Math.floor(voters.length / 2) + 1);
    const without = new Set(
      Array.from({ length: spare }, () => (this.random.chance(0.5) ? this.random.pick(live).id : "")),
    );
    for (const { id } of live) if (!without.has(id)) this.#holds(group, id);
  }

  /** A change is complete once a majority of the new voters has all data (rule 16a, change done). */
  #finishChange(group: Group): void {
    for (const { id, voter } of group.members) if (voter && this.isLive(group, id)) this.#holds(group, id);
    group.pending = false;
  }

  #catchUp(group: Group, member: GroupMember): void {
    member.caughtUp = true;
    this.#holds(group, member.id);
  }

  #holds(group: Group, id: string): void {
    for (const { volume } of this.claims.values()) if (volume?.memberId === id) volume.data = group.written;
  }

  #isReady(pod: Pod): boolean {
    const volume = this.volumeOf(pod);
    const group =
      volume?.cluster === undefined || volume.cluster === null ? undefined : this.groups.get(volume.cluster);
    if (
      volume === null ||
      group === undefined ||
      group.leader === null ||
      volume.fence !== null ||
      pod.image === "unready"
    )
      return false;
    return group.members.some(({ id, voter, caughtUp }) => id === volume.memberId && voter && caughtUp);
  }

  /** Checks that every majority of the voters that can come back includes one with all acknowledged writes. */
  checkData(): void {
    for (const group of this.groups.values()) {
      const voters = group.members.filter(({ voter }) => voter);
      const holds = (id: string): boolean =>
        [...this.claims.values()].some(({ volume }) => volume?.memberId === id && volume.data >= group.written);
      const behind = voters.filter((member) => this.isIntact(member) && !holds(member.id));
      if (behind.length > Math.floor(voters.length / 2))
        this.violations.push(`cluster ${group.cluster} may have lost write ${group.written}`);
    }
  }

  /** The controller's observation. `answers` is the probability that a member answers. */
  observe(answers = 1): Observed {
    const set = this.statefulSet;
    return {
      cluster: this.cluster,
      nowMs: this.nowMs,
      objects: new Map(this.objects),
      statefulSet:
        set === null
          ? null
          : {
              uid: set.uid,
              replicas: set.spec.replicas ?? 0,
              updateRevision: this.revision,
              specObserved: this.specObserved,
            },
      pods: [...this.pods.values()].map((pod) => this.#observePod(pod)),
      claims: [...this.claims.values()].map(({ uid, ordinal, terminating, size, owned, node }) => ({
        node,
        uid,
        ordinal,
        name: `data-${this.name}-${ordinal}`,
        terminating,
        bound: true,
        schedulingRetriedMs: null,
        askedFor: null,
        size,
        owned,
      })),
      nodes: this.#observeNodes(),
      members: [...this.pods.values()]
        .filter((pod) => pod.running && this.random.chance(answers))
        .map((pod) => this.#observeMember(pod)),
      configuration: this.random.chance(answers) ? this.#observeConfiguration() : null,
      bootstrap: this.bootstrap,
      secret: this.secret,
      unusable: [],
      exposed: [],
      reports: new Map(),
      assignsUsers: false,
      credentials: CREDENTIALS,
      rejection: null,
    };
  }

  #observeNodes(): Observed["nodes"] {
    const names = [...this.claims.values()].flatMap(({ node }) => node ?? []);
    return new Map(
      names.flatMap((name) => {
        const state = this.brokenNodes.get(name);
        const node = { name, labels: {}, taints: [], ready: state !== "down", cordoned: state === "drained" };
        return state === "deleted" ? [] : [[name, node] as const];
      }),
    );
  }

  #observePod({
    node,
    uid,
    ordinal,
    running,
    startedMs,
    ready,
    terminating,
    revision,
    label,
    announced,
    createdMs,
    image,
  }: Pod): ObservedPod {
    return {
      ordinal,
      name: podName(this.name, ordinal),
      uid,
      node,
      ip: running ? "10.1.0.1" : null,
      running,
      startedMs: running ? startedMs : 0,
      ready,
      terminating,
      revision,
      leaderLabel: label,
      restarts: 0,
      announced,
      createdMs,
      image,
      explanation: null,
      waiting: running
        ? null
        : node === null
          ? "Unschedulable"
          : ({ missing: "ImagePullBackOff", crashing: "CrashLoopBackOff" }[image] ?? "ContainerCreating"),
      unscheduledForVolume: false,
    };
  }

  #observeMember(pod: Pod): ObservedMember {
    const volume = this.volumeOf(pod);
    if (volume === null) throw new Error("A running pod has a volume.");
    const { memberId, cluster, fence, removed } = volume;
    const leads = cluster !== null && this.groups.get(cluster)?.leader === memberId;
    const role =
      fence !== null ? "fenced" : removed ? "removed" : leads ? "leader" : cluster === null ? "learner" : "follower";
    return {
      ordinal: pod.ordinal,
      podUid: pod.uid,
      name: podName(this.name, pod.ordinal),
      id: memberId,
      cluster,
      role,
      fence,
      health: { live: fence === null, ready: fence === null, reason: fence?.reason ?? "ok" },
      keys: pod.keys,
      security: SECURITY,
      chosen: 0,
      cpuThrottled: 0,
    };
  }

  #observeConfiguration(): ObservedConfiguration | null {
    const { group } = this;
    if (group === null) return null;
    const known = [...this.pods.values()].some((pod) => this.volumeOf(pod)?.cluster === group.cluster);
    if (!known) return null;
    const fromLeader = group.leader !== null;
    const leader = group.members.find(({ id }) => id === group.leader);
    return {
      cluster: group.cluster,
      slot: group.slot,
      pending: fromLeader ? group.pending : null,
      fromLeader,
      removed: group.removed,
      members: group.members.map(({ id, name, address, voter, caughtUp }) => ({
        id,
        name,
        address,
        role: voter ? ("voter" as const) : ("learner" as const),
        leader: id === group.leader,
        live: fromLeader ? this.isLive(group, id) : null,
        caughtUp: fromLeader ? caughtUp : null,
        heardMs: this.heardAtMs.has(id) ? this.nowMs - (this.heardAtMs.get(id) ?? 0) : null,
      })),
      leader: leader === undefined ? null : { name: leader.name, ballot: { round: group.round, memberId: leader.id } },
    };
  }

  addressOf(ordinal: number): string {
    return memberAddress(this.cluster, ordinal);
  }
}
