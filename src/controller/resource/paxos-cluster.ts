import type {
  V1Affinity,
  V1EnvFromSource,
  V1EnvVar,
  V1ObjectMeta,
  V1PodSecurityContext,
  V1ResourceRequirements,
  V1SecurityContext,
  V1Toleration,
  V1TopologySpreadConstraint,
  V1Volume,
  V1VolumeMount,
} from "@kubernetes/client-node";
import type { RuleLimits } from "../../security/access/access-file.ts";

export const GROUP = "synod.dev";
export const VERSION = "v1alpha1";
export const KIND = "PaxosCluster";
export const PLURAL = "paxosclusters";

/**
 * Whether a volume is kept or deleted after its member has left (`whenScaled`) or the cluster was deleted
 * (`whenDeleted`).
 */
export type VolumePolicy = "Retain" | "Delete";

/** The members' volumes. The storage class is fixed, and the size can only grow. */
export interface StorageSpec {
  /** A Kubernetes quantity, such as 1Gi. */
  readonly size: string;
  readonly storageClassName?: string;
  readonly whenScaled?: VolumePolicy;
  readonly whenDeleted?: VolumePolicy;
}

/** The desired state of a cluster. The API server fills in the defaults of the schema. */
export interface PaxosClusterSpec {
  /** The number of members, 1 to 9. */
  readonly replicas: number;
  readonly image: string;
  readonly imagePullPolicy?: "Always" | "IfNotPresent" | "Never";
  readonly imagePullSecrets?: readonly { readonly name: string }[];
  readonly storage: StorageSpec;
  readonly resources?: V1ResourceRequirements;
  /** While true, the controller changes nothing except the status, the leader ConfigMap and the leader label. */
  readonly pause?: boolean;
  readonly affinity?: V1Affinity;
  readonly tolerations?: readonly V1Toleration[];
  readonly nodeSelector?: Readonly<Record<string, string>>;
  readonly topologySpreadConstraints?: readonly V1TopologySpreadConstraint[];
  readonly priorityClassName?: string;
  readonly podLabels?: Readonly<Record<string, string>>;
  readonly podAnnotations?: Readonly<Record<string, string>>;
  /**
   * Applied to all objects that are deleted with the PaxosCluster. This excludes the volumes, the bootstrap record and
   * the key.
   */
  readonly commonLabels?: Readonly<Record<string, string>>;
  readonly commonAnnotations?: Readonly<Record<string, string>>;
  readonly extraEnv?: readonly V1EnvVar[];
  readonly extraEnvFrom?: readonly V1EnvFromSource[];
  readonly extraVolumes?: readonly V1Volume[];
  readonly extraVolumeMounts?: readonly V1VolumeMount[];
  /** Overrides fields of the pods' default security context. */
  readonly podSecurityContext?: V1PodSecurityContext;
  /** Overrides fields of the member container's default security context. */
  readonly securityContext?: V1SecurityContext;
  /** The DNS domain of the Kubernetes cluster. Defaults to the domain of the controller's pod. */
  readonly clusterDomain?: string;
  readonly timings?: { readonly heartbeatMs?: number; readonly electionTimeoutMs?: number };
  readonly memory?: MemorySpec;
  readonly logLevel?: string;
  /** The members keep the state at this version, so that they can roll back to the previous release. */
  readonly holdStateVersion?: number;
  /** Any text. Members are restarted one at a time when it changes. */
  readonly restartedAt?: string;
  readonly networkPolicy?: NetworkPolicySpec;
  readonly security?: SecuritySpec;
  readonly etcd?: EtcdSpec;
  readonly backup?: BackupSpec;
  /** Only has an effect before the cluster has started for the first time. */
  readonly restoreFrom?: RestoreSpec;
}

/**
 * Where backups are stored. Set exactly one of the two fields. Clusters can share a location, because each has its own
 * folder.
 */
export interface BackupPlace {
  /** A volume claim in the namespace. It belongs to the user. */
  readonly claimName?: string;
  readonly s3?: BucketSpec;
}

export interface BucketSpec {
  readonly bucket: string;
  /** The folder in the bucket that contains one subfolder per cluster. */
  readonly prefix?: string;
  /** The URL of the server. Default: Amazon S3. */
  readonly endpoint?: string;
  readonly region?: string;
  /** A Secret with `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY`. Default: the pod's cloud identity. */
  readonly credentialsSecret?: string;
  /** A ConfigMap with `ca.crt`, for a server with a private CA. */
  readonly caConfigMap?: string;
}

/** The backup that a new cluster starts from. */
export interface RestoreSpec extends BackupPlace {
  /**
   * The path of a backup, or of a folder whose newest backup is used. Default: the folder where this cluster would save
   * its backups.
   */
  readonly path?: string;
}

/** Scheduled backups. */
export interface BackupSpec extends BackupPlace {
  /** A CronJob schedule, interpreted in the Kubernetes cluster's time zone. */
  readonly schedule: string;
  /** An alert fires when the last good backup is older than this. */
  readonly maxAgeHours?: number;
  /** How many backups to keep. */
  readonly keep?: number;
}

/** How the members use memory. */
export interface MemorySpec {
  /** The memory that each member's process may use, in MiB. Default: the limit of its container. */
  readonly processMib?: number;
  /** How long the history of keys is kept. */
  readonly historyMinutes?: number;
}

/**
 * Restricts who may connect to the members, besides the members themselves and the controller.
 */
export interface NetworkPolicySpec {
  readonly enabled?: boolean;
  /** NetworkPolicy peers. Default: every pod in the namespaces named in the access rules. */
  readonly clients?: readonly object[];
  /** NetworkPolicy peers. Default: Prometheus pods in any namespace. */
  readonly monitoring?: readonly object[];
}

/** Enables the etcd API. */
export interface EtcdSpec {
  /** Each client gets a Secret with a certificate for this common name. */
  readonly clients: readonly string[];
}

/** Grants a right to ServiceAccounts, or to the holder of a client certificate. */
export interface AccessRuleSpec extends RuleLimits {
  /** If omitted, the rule covers all ServiceAccounts in `namespace`. */
  readonly serviceAccount?: string;
  /** Default: the cluster's namespace. */
  readonly namespace?: string;
  readonly commonName?: string;
  /** If omitted, the rule covers all keys. */
  readonly prefix?: string;
  readonly may: "read" | "write" | "backup";
}

export interface SecuritySpec {
  /** Default: the cluster's namespace and its etcd clients may read and write all keys. */
  readonly access?: readonly AccessRuleSpec[];
  /** Whether clients need TLS and an identity. Default: `Require`. */
  readonly clients?: "Accept" | "Require";
  /** A Secret with the members' certificate, in place of one from the cluster's own CA. */
  readonly tlsSecret?: string;
  /** Any text. The cluster's CA is rotated when it changes. */
  readonly caRotatedAt?: string;
  /** Any text. The cluster's key is rotated when it changes. */
  readonly keyRotatedAt?: string;
  /** Host names by which clients may call the members, besides those of the Services and pods. */
  readonly allowedHosts?: readonly string[];
}

export type ConditionType = "Ready" | "Quorate" | "Progressing" | "Degraded" | "Secure" | "BackedUp";

export interface Condition {
  readonly type: ConditionType;
  readonly status: "True" | "False" | "Unknown";
  readonly reason: string;
  /** A description of the activity or problem, and the next step. */
  readonly message: string;
  readonly observedGeneration: number;
  readonly lastTransitionTime: string;
}

export interface MemberStatusEntry {
  readonly name: string;
  readonly id: string;
  readonly role: "voter" | "learner";
  readonly caughtUp: boolean;
}

export interface PaxosClusterStatus {
  readonly observedGeneration?: number;
  /** The number of ready voters. */
  readonly readyReplicas?: number;
  /** The number of pods, for the scale subresource. */
  readonly replicas?: number;
  /** The label selector of the members' pods, for autoscalers. */
  readonly selector?: string;
  /** The id of the Paxos cluster, once it is bootstrapped. */
  readonly clusterId?: string;
  readonly leader?: string;
  /** "round.member", such as 7.demo-2. */
  readonly ballot?: string;
  /** Ready and desired members, such as "2/3", for `kubectl get`. */
  readonly ready?: string;
  readonly members?: readonly MemberStatusEntry[];
  readonly conditions?: readonly Condition[];
  /** When the last scheduled backup succeeded. */
  readonly lastBackupAt?: string;
  /** The access rules of the restored backup. They apply while the spec has none. */
  readonly restoredAccess?: readonly AccessRuleSpec[];
  /** The last value of `security.keyRotatedAt` for which the key was rotated. */
  readonly keyRotatedAt?: string;
}

export interface PaxosCluster {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: V1ObjectMeta & {
    readonly name: string;
    readonly namespace: string;
    readonly uid: string;
    readonly generation: number;
  };
  readonly spec: PaxosClusterSpec;
  readonly status?: PaxosClusterStatus;
}
