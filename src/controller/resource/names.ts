import type { V1Service } from "@kubernetes/client-node";
import { MEMBER_PORT } from "../../base/defaults.ts";
import { MAX_MEMBERS } from "../../base/limits.ts";
import type { PaxosCluster } from "./paxos-cluster.ts";

export const MEMBER_PORT_NAME = "synod";
export const ETCD_PORT_NAME = "etcd";
export const DATA_CLAIM = "data";
/** The members know the archive of `spec.backup` by this name, wherever it lies. */
export const ARCHIVE_NAME = "spec.backup";

/**
 * Kubernetes' standard labels. Selectors are immutable, so they use only these, which do not change with the version.
 */
export const NAME_LABEL = "app.kubernetes.io/name";
export const INSTANCE_LABEL = "app.kubernetes.io/instance";
export const MANAGED_BY_LABEL = "app.kubernetes.io/managed-by";
export const COMPONENT_LABEL = "app.kubernetes.io/component";
/** Names the cluster on the objects that outlive their PaxosCluster, in place of INSTANCE_LABEL. */
export const CLUSTER_LABEL = "synod.dev/cluster";
/** Set to "leader" on the leader's pod by the controller; absent on all other pods. */
export const ROLE_LABEL = "synod.dev/role";

/** On the CRD: the version of synod that it comes from. */
export const VERSION_LABEL = "app.kubernetes.io/version";

/** On a controller's Lease: the namespace whose clusters it manages, or ALL_NAMESPACES. */
export const MANAGES_ANNOTATION = "synod.dev/manages";
/** Stands for all namespaces in `MANAGES_ANNOTATION`. No namespace can have this name. */
export const ALL_NAMESPACES = "*";

/** On a pod: the fingerprint of the key that its kubelet was asked to mount, and when. Set by the controller. */
export const KEY_ANNOTATION = "synod.dev/key-announced";

/** On each applied object: a fingerprint of its desired state. */
export const DESIRED_ANNOTATION = "synod.dev/desired";

/** On the StatefulSet: when the controller last made Kubernetes retry the creation of a missing pod. */
export const POD_RETRY_ANNOTATION = "synod.dev/pod-creation-retried-at";

/** On a claim: when the controller last made Kubernetes schedule the pod that uses it. */
export const SCHEDULING_RETRY_ANNOTATION = "synod.dev/scheduling-retried-at";

/** On a claim: the size that the controller last requested for it, and when. */
export const REQUESTED_SIZE_ANNOTATION = "synod.dev/size-requested";

/** On a claim: the node on which its pod last ran. A pod that waits for a node no longer shows that. */
export const NODE_ANNOTATION = "synod.dev/node";

/** On a claim: the labels and annotations that it has from `spec.storage`, as JSON. */
export const GIVEN_METADATA_ANNOTATION = "synod.dev/given-metadata";

export const ZONE_LABEL = "topology.kubernetes.io/zone";

export function namesOf(cluster: string) {
  return {
    /** The StatefulSet has the cluster's name, so its pods are NAME-0, NAME-1, … */
    statefulSet: cluster,
    /** The headless Service of all members, ready or not. */
    members: `${cluster}-members`,
    /** The Service for clients, which selects ready members. */
    client: cluster,
    /** The Service that selects the leader. */
    leader: `${cluster}-leader`,
    podDisruptionBudget: cluster,
    networkPolicy: cluster,
    leaderConfigMap: `${cluster}-leader`,
    bootstrapConfigMap: `${cluster}-bootstrap`,
    keySecret: `${cluster}-key`,
    /** The Secret with the cluster's CA and its private key. Only the controller reads it. */
    caSecret: `${cluster}-ca`,
    /** The CA, URL and token audience for clients. */
    connectConfigMap: `${cluster}-connect`,
    serviceAccount: `${cluster}-member`,
    /** The identity of the pods that save and restore backups. */
    backupServiceAccount: `${cluster}-backup`,
    /** The Deployment that writes the archive. */
    archiver: `${cluster}-backup`,
    /** The backup pods' NetworkPolicy. The dot keeps its name from colliding with another cluster's policy. */
    backupNetworkPolicy: `${cluster}.backup`,
    /** The job that restores a backup before the cluster starts. */
    restoreJob: `${cluster}-restore`,
  };
}

/** The name of the connect ConfigMap in other namespaces. It is unique, so no cluster can replace another's CA. */
export function sharedConnectName(cluster: string, namespace: string): string {
  return `${namesOf(cluster).connectConfigMap}.${namespace}`;
}

export function etcdClientSecret(cluster: string, client: string): string {
  return `${cluster}-etcd-${client}`;
}

export function podName(cluster: string, ordinal: number): string {
  return `${cluster}-${ordinal}`;
}

export function claimName(cluster: string, ordinal: number): string {
  return `${DATA_CLAIM}-${podName(cluster, ordinal)}`;
}

/** The namespace in the key of a cluster, "namespace/name". */
export function namespaceIn(key: string): string {
  return key.split("/", 1)[0] ?? "";
}

/**
 * Pods with this ordinal or a higher one are ignored. That bounds the controller's work, because anybody in the
 * namespace can name a pod or scale the StatefulSet.
 */
export const MAX_PODS = 100;

/**
 * The ordinal in the name of a pod or member of this cluster; null for other names. It is a number, so that 9 sorts
 * before 11.
 */
export function ordinalOf(cluster: string, name: string): number | null {
  const digits = name.startsWith(`${cluster}-`) ? name.slice(cluster.length + 1) : "";
  return /^(0|[1-9]\d*)$/.test(digits) && Number(digits) < MAX_PODS ? Number(digits) : null;
}

/**
 * The ordinal in the name of a volume claim of this cluster; null for other names. The claim `data-orders-0` belongs to
 * `orders`, and not to a cluster with the name `data-orders`.
 */
export function claimOrdinalOf(cluster: string, claim: string): number | null {
  return ordinalOf(`${DATA_CLAIM}-${cluster}`, claim);
}

/** The DNS domain of most Kubernetes clusters. */
const USUAL_DOMAIN = "cluster.local";

/** Fills in the DNS domain of the Kubernetes cluster, so that users do not have to set it. */
export function withClusterDomain(cluster: PaxosCluster, found: string | null): PaxosCluster {
  if (found === null || cluster.spec.clusterDomain !== undefined) return cluster;
  return { ...cluster, spec: { ...cluster.spec, clusterDomain: found } };
}

/** Adds the addresses of the client Service's load balancer to the allowed hosts, and so to the certificate. */
export function withLoadBalancer(cluster: PaxosCluster, service: V1Service | undefined): PaxosCluster {
  const { spec } = cluster;
  if (spec.service?.type !== "LoadBalancer") return cluster;
  const addresses = (service?.status?.loadBalancer?.ingress ?? []).flatMap(({ hostname, ip }) => [hostname, ip]);
  const hosts = new Set([
    ...(spec.security?.allowedHosts ?? []),
    ...addresses.filter((one) => one !== undefined).sort(),
  ]);
  return { ...cluster, spec: { ...spec, security: { ...spec.security, allowedHosts: [...hosts] } } };
}

/** A member's DNS address, which stays the same when its pod is recreated. */
export function memberAddress({ metadata, spec }: PaxosCluster, ordinal: number): string {
  const { members } = namesOf(metadata.name);
  return `${podName(metadata.name, ordinal)}.${members}.${metadata.namespace}.svc.${spec.clusterDomain ?? USUAL_DOMAIN}:${MEMBER_PORT}`;
}

/** The host name of the client Service, resolvable from any namespace. */
export function clientHost({
  metadata,
}: {
  readonly metadata: Pick<PaxosCluster["metadata"], "name" | "namespace">;
}): string {
  return `${namesOf(metadata.name).client}.${metadata.namespace}.svc`;
}

/**
 * The names in the members' certificate. They cover the largest cluster, so scaling does not require a new certificate.
 */
export function serverNames({ metadata: { name, namespace }, spec }: PaxosCluster): readonly string[] {
  const { client, leader, members } = namesOf(name);
  const domains = [namespace, `${namespace}.svc`, `${namespace}.svc.${spec.clusterDomain ?? USUAL_DOMAIN}`];
  // List each pod's short name, because TLS clients reject a wildcard with only one label after it (`*.NAME-members`).
  const pods = Array.from({ length: MAX_MEMBERS }, (_, ordinal) => `${podName(name, ordinal)}.${members}`);
  return [
    client,
    leader,
    members,
    ...pods,
    ...[client, leader, members, `*.${members}`].flatMap((host) => domains.map((domain) => `${host}.${domain}`)),
    "localhost",
    ...(spec.security?.allowedHosts ?? []).filter((host) => host !== "*"),
  ];
}
