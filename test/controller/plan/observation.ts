import type { KubernetesObject } from "@kubernetes/client-node";
import { desiredObjects, objectKey } from "../../../src/controller/manifests/desired-objects.ts";
import type { Action, Plan } from "../../../src/controller/plan/actions.ts";
import type {
  Observed,
  ObservedClaim,
  ObservedConfiguration,
  ObservedMember,
  ObservedNode,
  ObservedPod,
  ConfiguredMember,
} from "../../../src/controller/plan/observed.ts";
import { plan } from "../../../src/controller/plan/plan.ts";
import { memberAddress, podName } from "../../../src/controller/resource/names.ts";
import type { PaxosCluster, PaxosClusterSpec } from "../../../src/controller/resource/paxos-cluster.ts";
import { applied, resource } from "./resource.ts";

export const CLUSTER = "c".repeat(32);
export const NOW_MS = 1_800_000_000_000;
const HOUR_MS = 3_600_000;

export const CREDENTIALS: Observed["credentials"] = {
  outdated: [],
  files: { access: "a1", tls: "t1", ca: "c1" },
  problems: [],
};
/** The status of a member that has loaded these credentials. */
export const SECURITY = {
  ...CREDENTIALS.files,
  clients: "Require",
  certificateExpiresMs: Infinity,
  lastPlainRequestMs: null,
  problems: [],
} as const;

/** Nothing of the cluster exists yet, except for its key. */
export const UNSTARTED: Partial<Observed> = {
  objects: new Map(),
  statefulSet: null,
  pods: [],
  claims: [],
  members: [],
  configuration: null,
  bootstrap: null,
};

export function pod(ordinal: number, changes: Partial<ObservedPod> = {}): ObservedPod {
  return {
    ordinal,
    name: podName("demo", ordinal),
    uid: `pod-${ordinal}`,
    ip: "10.0.0.1",
    node: `node-${ordinal}`,
    running: true,
    ready: true,
    terminating: false,
    revision: "r1",
    leaderLabel: ordinal === 0,
    announced: null,
    image: "synod:1",
    waiting: null,
    restarts: 0,
    explanation: null,
    unscheduledForVolume: false,
    startedMs: 0,
    createdMs: NOW_MS - HOUR_MS,
    ...changes,
  };
}

export function claim(ordinal: number, changes: Partial<ObservedClaim> = {}): ObservedClaim {
  return {
    ordinal,
    name: `data-demo-${ordinal}`,
    uid: `claim-${ordinal}`,
    terminating: false,
    node: `node-${ordinal}`,
    bound: true,
    schedulingRetriedMs: null,
    size: "1Gi",
    askedFor: null,
    owned: false,
    ...changes,
  };
}

/** Healthy nodes from node-0 on, one for each letter of `zones`. A dash means no zone. A null change deletes one. */
export function nodes(
  zones: string,
  changes: Readonly<Record<number, Partial<ObservedNode> | null>> = {},
): Map<string, ObservedNode> {
  const all = [...zones].map((zone, number) => ({
    name: `node-${number}`,
    labels: { "kubernetes.io/os": "linux", ...(zone === "-" ? {} : { "topology.kubernetes.io/zone": zone }) },
    taints: [],
    ready: true,
    cordoned: false,
    ...changes[number],
  }));
  return new Map(all.filter((_, number) => changes[number] !== null).map((node) => [node.name, node]));
}

/** The original member of a pod. Its id is "i" plus the ordinal. */
export function member(ordinal: number, changes: Partial<ObservedMember> = {}): ObservedMember {
  return {
    ordinal,
    podUid: `pod-${ordinal}`,
    name: podName("demo", ordinal),
    id: `i${ordinal}`,
    cluster: CLUSTER,
    role: ordinal === 0 ? "leader" : "follower",
    fence: null,
    health: { live: true, ready: true, reason: "ok" },
    keys: ["k1"],
    chosen: 0,
    cpuThrottled: 0,
    security: SECURITY,
    ...changes,
  };
}

/** A new member without data. Its id is "new" plus the ordinal. */
export function blank(ordinal: number, changes: Partial<ObservedMember> = {}): ObservedMember {
  return member(ordinal, { id: `new${ordinal}`, cluster: null, role: "learner", ...changes });
}

export function voter(ordinal: number, changes: Partial<ConfiguredMember> = {}): ConfiguredMember {
  return {
    id: `i${ordinal}`,
    name: podName("demo", ordinal),
    address: memberAddress(resource(), ordinal),
    role: "voter",
    leader: ordinal === 0,
    live: true,
    caughtUp: true,
    heardMs: null,
    ...changes,
  };
}

export function learner(ordinal: number, changes: Partial<ConfiguredMember> = {}): ConfiguredMember {
  return voter(ordinal, { id: `new${ordinal}`, role: "learner", ...changes });
}

export function configuration(
  members: readonly ConfiguredMember[],
  changes: Partial<ObservedConfiguration> = {},
): ObservedConfiguration {
  return {
    cluster: CLUSTER,
    slot: 40,
    pending: false,
    fromLeader: true,
    members,
    removed: [],
    leader: { name: "demo-0", ballot: { round: 7, memberId: "8".repeat(32) } },
    ...changes,
  };
}

/** The live objects of a cluster. */
export function liveObjects(cluster: PaxosCluster, replicas: number): Map<string, KubernetesObject> {
  return new Map(
    desiredObjects(cluster, replicas).map((object) => [
      objectKey(object),
      applied(object, `uid of ${objectKey(object)}`),
    ]),
  );
}

export interface Scene {
  readonly spec?: Partial<PaxosClusterSpec>;
  readonly status?: PaxosCluster["status"];
  /** The number of pods in the StatefulSet; the desired size by default. */
  readonly replicas?: number;
}

/** A healthy cluster, with the given differences. */
export function observe({ spec, status, replicas: given }: Scene, changes: Partial<Observed> = {}): Observed {
  const cluster = { ...resource(spec), ...(status === undefined ? {} : { status }) };
  const replicas = given ?? cluster.spec.replicas;
  const ordinals = Array.from({ length: replicas }, (_, ordinal) => ordinal);
  return {
    cluster,
    nowMs: NOW_MS,
    objects: liveObjects(cluster, replicas),
    statefulSet: { uid: "uid of StatefulSet/demo", replicas, updateRevision: "r1", specObserved: true },
    pods: ordinals.map((ordinal) => pod(ordinal)),
    claims: ordinals.map((ordinal) => claim(ordinal)),
    nodes: nodes("abcdefghijkl"),
    members: ordinals.map((ordinal) => member(ordinal)),
    configuration: configuration(ordinals.map((ordinal) => voter(ordinal))),
    bootstrap: {
      uid: "bootstrap-uid",
      cluster: CLUSTER,
      voters: ordinals.map((ordinal) => ({ id: `i${ordinal}`, name: podName("demo", ordinal), address: "" })),
    },
    secret: { uid: "secret-uid", current: "k1", previous: null, madeMs: NOW_MS - HOUR_MS, rotatedAt: null },
    credentials: CREDENTIALS,
    unusable: [],
    exposed: [],
    reports: new Map(),
    assignsUsers: false,
    rejection: null,
    ...changes,
  };
}

/** Replaces the elements with the same ordinals. */
export function replaced<T extends { readonly ordinal: number }>(list: readonly T[], ...others: readonly T[]): T[] {
  return list.map((element) => others.find(({ ordinal }) => ordinal === element.ordinal) ?? element);
}

export function without<T extends { readonly ordinal: number }>(
  list: readonly T[],
  ...ordinals: readonly number[]
): T[] {
  return list.filter(({ ordinal }) => !ordinals.includes(ordinal));
}

/** The actions in short form, such as "addLearner 3 new3". */
export function inShort({ actions }: Plan): string[] {
  return actions.map(short);
}

function short(action: Action): string {
  switch (action.type) {
    case "apply":
      return `apply ${objectKey(action.object)}`;
    case "deleteObject":
      return `deleteObject ${action.kind}/${action.name}`;
    case "createBootstrap":
      return `createBootstrap ${action.members.map(({ id: memberId }) => memberId).join(",")}`;
    case "bootstrap":
    case "resetMember":
      return `${action.type} ${action.ordinal} ${action.memberId}`;
    case "addLearner":
      return `addLearner ${action.ordinal} ${action.memberId}`;
    case "changeAddress":
      return `changeAddress ${action.ordinal} ${action.address}`;
    case "promote":
      return `promote ${action.id}${action.replaces === null ? "" : ` replacing ${action.replaces}`}`;
    case "removeMember":
      return `removeMember ${action.id}`;
    case "transferLeadership":
      return `transferLeadership ${action.to}`;
    case "deletePod":
    case "deleteClaim":
    case "touchClaim":
      return `${action.type} ${action.name}`;
    case "abandonClaim":
      return `abandonClaim ${action.ordinal}`;
    case "labelClaim":
      return `labelClaim ${action.name}`;
    case "recordNode":
      return `recordNode ${action.name} ${action.node}`;
    case "touchStatefulSet":
      return "touchStatefulSet";
    case "resizeClaim":
      return `resizeClaim ${action.name} ${action.size}`;
    case "protect":
      return `protect ${action.name}`;
    case "own":
      return `own ${action.name} ${action.owned}`;
    case "announceKey":
      return `announceKey ${action.pod} ${action.key}`;
    case "labelLeader":
      return `labelLeader ${action.pod} ${action.leads}`;
    case "rotateKey":
      return `rotateKey ${action.rotatedAt}`;
    case "recreateStatefulSet":
    case "shareConnect":
    case "sendPeerAddresses":
    case "forgetArchive":
    case "writeCredentials":
    case "createKey":
    case "dropPreviousKey":
    case "deleteBootstrap":
      return action.type;
  }
}

/** The planned actions in short form. */
export function planned(observed: Observed): string[] {
  return inShort(plan(observed));
}

/** The status and reason of a planned condition, such as "True ScaleDownRefused". */
export function condition(observed: Observed, type: string): string {
  const { status } = plan(observed);
  const found = (status ?? observed.cluster.status)?.conditions?.find((candidate) => candidate.type === type);
  return `${found?.status} ${found?.reason}`;
}

/** The message of a planned condition. */
export function message(observed: Observed, type: string): string | undefined {
  return plan(observed).status?.conditions?.find((candidate) => candidate.type === type)?.message;
}

/** The same observation some time later, with the status that the controller wrote for it. */
export function later(observed: Observed, seconds: number): Observed {
  const status = plan(observed).status ?? observed.cluster.status ?? {};
  return { ...observed, cluster: { ...observed.cluster, status }, nowMs: observed.nowMs + seconds * 1_000 };
}
