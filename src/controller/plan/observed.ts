import type { KubernetesObject, V1Taint } from "@kubernetes/client-node";
import type { Condition, AccessRuleSpec, PaxosCluster } from "../resource/paxos-cluster.ts";
import type { Status } from "../../api/types.ts";
import type { SecurityStatus } from "../../security/access/security-status.ts";
import type { Installation } from "../resource/installation.ts";

/** A pod of the cluster's StatefulSet, as read from the API server. */
export interface ObservedPod {
  readonly ordinal: number;
  readonly name: string;
  readonly uid: string;
  readonly ip: string | null;
  /** Null until the pod is scheduled. */
  readonly node: string | null;
  /** Whether the member's container is running. */
  readonly running: boolean;
  /** When the running container started, in milliseconds since 1970 by its node's clock. 0 if none runs. */
  readonly startedMs: number;
  /** The readiness probe succeeds: the member is live, votes, and can serve a linearizable read. */
  readonly ready: boolean;
  readonly terminating: boolean;
  /** The StatefulSet revision that the pod was created from. */
  readonly revision: string;
  readonly leaderLabel: boolean;
  /**
   * The fingerprint of the key that the kubelet was last asked to mount, and when (in milliseconds since 1970). Null if
   * it was never asked.
   */
  readonly announced: { readonly key: string; readonly atMs: number } | null;
  readonly image: string;
  /** Why the container is not running, such as ImagePullBackOff or CrashLoopBackOff; null while it runs. */
  readonly waiting: string | null;
  /** How often the kubelet has restarted the container. */
  readonly restarts: number;
  /**
   * A sentence explaining why the container is not running, from the scheduler, the kubelet or the member that crashed.
   * Null if there is no report.
   */
  readonly explanation: string | null;
  /** Kubernetes did not schedule the pod, because its volume was not bound when it last tried. */
  readonly unscheduledForVolume: boolean;
  /** Creation time, in milliseconds since 1970. */
  readonly createdMs: number;
}

export interface ObservedClaim {
  readonly ordinal: number;
  readonly name: string;
  readonly uid: string;
  readonly terminating: boolean;
  /** The node on which the claim's pod last ran, or null if that is unknown. */
  readonly node: string | null;
  /** Whether the claim is bound to a volume. */
  readonly bound: boolean;
  /** When the controller last made Kubernetes retry scheduling the claim's pod, or null if it never has. */
  readonly schedulingRetriedMs: number | null;
  /** The requested size. */
  readonly size: string;
  /** The size that the volume has, once it is bound. */
  readonly capacity?: string | undefined;
  /**
   * The size that the controller last requested, and when. Null if it never requested one. Somebody may have changed
   * the size since.
   */
  readonly askedFor: { readonly size: string; readonly atMs: number } | null;
  /** Whether Kubernetes deletes the claim together with the PaxosCluster. */
  readonly owned: boolean;
  /** The labels and annotations that the claim got from `spec.storage`, as JSON. */
  readonly givenMetadata?: string | undefined;
}

/** An object that outlives its PaxosCluster, unless it is `owned`. */
export interface KeptObject extends Pick<ObservedClaim, "name" | "uid" | "owned"> {
  readonly kind: "PersistentVolumeClaim" | "Secret" | "ConfigMap";
}

export interface ObservedNode {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly taints: readonly V1Taint[];
  readonly ready: boolean;
  readonly cordoned: boolean;
}

/** The member process in a pod, as it describes itself when asked directly. */
export interface ObservedMember extends Pick<
  Status,
  "name" | "id" | "cluster" | "role" | "fence" | "chosen" | "health" | "keys" | "cpuThrottled" | "security"
> {
  readonly ordinal: number;
  /** The uid of the pod that responded. */
  readonly podUid: string;
  readonly forks?: readonly { readonly name: string }[] | undefined;
  readonly peers?: Status["peers"];
  readonly origin?: Status["origin"];
  readonly archive?: Status["archive"];
  readonly archives?: Status["archives"];
  /** The URL of its etcd port, if it has one. */
  readonly etcd?: string | undefined;
}

/** A member listed in the Paxos configuration, as the leader sees it. */
export interface ConfiguredMember {
  readonly id: string;
  readonly name: string;
  readonly address: string;
  readonly role: "voter" | "learner";
  readonly leader: boolean;
  /** The leader heard from the member recently, and the member is live. Null when no leader responded. */
  readonly live: boolean | null;
  readonly caughtUp: boolean | null;
  /** Milliseconds since the leader heard from it. Null if this leader never has. */
  readonly heardMs: number | null;
}

/** The Paxos configuration in force, read from the members themselves and never from a cache. */
export interface ObservedConfiguration {
  /**
   * The cluster id of the member that reported it. A member on another cluster's volume reports that cluster's
   * configuration.
   */
  readonly cluster: string;
  /** The slot of the configuration. Every membership change must specify this slot. */
  readonly slot: number;
  /** Whether an earlier change is still in progress; null when no leader responded. */
  readonly pending: boolean | null;
  /** True if the leader responded, false if this is another member's view. */
  readonly fromLeader: boolean;
  readonly members: readonly ConfiguredMember[];
  readonly removed: readonly string[];
  readonly leader: {
    readonly name: string;
    readonly ballot: { readonly round: number; readonly memberId: string };
  } | null;
}

/** The bootstrap record: the immutable list of the cluster's first members (rule 13, lost disk, new member). */
export interface ObservedBootstrap {
  readonly uid: string;
  readonly cluster: string;
  readonly voters: readonly { readonly id: string; readonly name: string; readonly address: string }[];
}

export interface ObservedStatefulSet {
  readonly uid: string;
  readonly replicas: number;
  /** The revision of the current pod template. */
  readonly updateRevision: string;
  /** Kubernetes has processed the latest spec, so `updateRevision` belongs to it and not to an earlier one. */
  readonly specObserved: boolean;
}

/** The keys in the cluster's Secret, by fingerprint. */
export interface ObservedSecret {
  readonly uid: string;
  readonly current: string;
  readonly previous: string | null;
  /** Creation time of the current key, in milliseconds since 1970. */
  readonly madeMs: number;
  /** The value of `security.keyRotatedAt` for which the current key was created. */
  readonly rotatedAt: string | null;
}

/** The state of the cluster's certificates and access rules. */
export interface ObservedCredentials {
  /** The objects that need updating, as "Kind/name". */
  readonly outdated: readonly string[];
  /** Fingerprints of the files that members should have loaded. */
  readonly files: Pick<SecurityStatus, "access" | "tls" | "ca">;
  readonly problems: readonly Pick<Condition, "reason" | "message">[];
}

/** An object that a field of the spec names, and a sentence that says what is wrong with it. */
export interface MissingObject {
  /** The spec field that names the object. Null if `message` only says that some objects were not checked. */
  readonly field: string | null;
  readonly message: string;
}

/** A volume claim that Argo CD could delete by mistake. */
export interface ExposedClaim {
  readonly name: string;
  readonly uid: string;
}

/** The content of the connect ConfigMap, and the namespaces of clients whose copy lacks it. */
export interface SharedConnect {
  readonly data: Readonly<Record<string, string>>;
  readonly outdated: readonly {
    readonly namespace: string;
    readonly exists: boolean;
    readonly obstacle: string | null;
  }[];
}

/** The controller's last write to each object. `failures` counts how often it has had to repeat the same content. */
export type RecentWrites = ReadonlyMap<
  string,
  { readonly fingerprint: string; readonly atMs: number; readonly failures: number }
>;

/** The member that each claim held when that member last answered, by the claim's name. */
export type ClaimContents = ReadonlyMap<string, { readonly uid: string; readonly memberId: string }>;

/** The complete input of a plan. */
export interface Observed {
  readonly cluster: PaxosCluster;
  /**
   * The controller's installation settings. If absent, the cluster gets no privileges and trusts no other namespace.
   */
  readonly installation?: Installation | undefined;
  readonly nowMs: number;
  /** The live objects that the controller manages, by "Kind/name". */
  readonly objects: ReadonlyMap<string, KubernetesObject>;
  readonly statefulSet: ObservedStatefulSet | null;
  readonly pods: readonly ObservedPod[];
  /** Always freshly listed, because an empty list means that the cluster's data is gone. */
  readonly claims: readonly ObservedClaim[];
  /**
   * The nodes by name, or null if the controller may not read them. The nodes of the pods and claims are freshly read,
   * so a missing one was deleted. Other nodes are included only if the members are crowded, and can be older.
   */
  readonly nodes: ReadonlyMap<string, ObservedNode> | null;
  /** Only the members that responded. */
  readonly members: readonly ObservedMember[];
  readonly configuration: ObservedConfiguration | null;
  readonly bootstrap: ObservedBootstrap | null;
  readonly secret: ObservedSecret | null;
  readonly credentials: ObservedCredentials;
  /**
   * What is wrong with a bootstrap record or a Secret that exists but cannot be used. `bootstrap` or `secret` is then
   * null, which must not be mistaken for a missing object.
   */
  readonly unusable: readonly string[];
  readonly missing?: readonly MissingObject[];
  /** The DNS domain of the Kubernetes cluster, if the controller knows it. */
  readonly detectedDomain?: string | null;
  /**
   * The objects besides claims that can outlive the PaxosCluster: the key Secret, the CA Secret and the bootstrap
   * record, if the controller made them.
   */
  readonly kept?: readonly KeptObject[];
  readonly exposed: readonly ExposedClaim[];
  /** What Kubernetes last reported about objects that have not started for a while, by "Kind/name". */
  readonly reports: ReadonlyMap<string, { readonly note: string; readonly failed: boolean }>;
  /** The platform assigns user and group ids to pods, and rejects pods that set their own. OpenShift does this. */
  readonly assignsUsers: boolean;
  /**
   * The access rules of the restored backup. Set only between the end of the restore and the first start, and only if
   * the spec has no access rules.
   */
  readonly backupRules?: BackupRules | undefined;
  /** Why the pod of the archiver or of the restore job fails, if it does. */
  readonly backupFaults?: Partial<Record<"archiver" | "restore", string | undefined>>;
  /** What to copy into the clients' namespaces. Null until the cluster's own connect ConfigMap is up to date. */
  readonly sharedConnect?: SharedConnect | null;
  /**
   * The API server's message for the last action that it rejected for this generation; null once a pass has succeeded.
   * A rejection is not `permanent` if it can end without a person, as with a silent webhook or a full quota.
   */
  readonly rejection: { readonly message: string; readonly permanent: boolean } | null;
  readonly recentWrites?: RecentWrites;
  readonly earlierClaims?: ClaimContents;
}

/** The access rules in a restored backup. They are unreadable if the pod of the restore job is gone. */
export type BackupRules = readonly AccessRuleSpec[] | "none" | "unreadable";
