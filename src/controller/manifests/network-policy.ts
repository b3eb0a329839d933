import type {
  KubernetesObject,
  V1NetworkPolicyEgressRule,
  V1NetworkPolicyPeer,
  V1NetworkPolicyPort,
  V1NetworkPolicySpec,
} from "@kubernetes/client-node";
import { ETCD_PORT, MEMBER_PORT } from "../../base/defaults.ts";
import { clientNamespacesOf } from "../resource/access.ts";
import { NAME_LABEL, namesOf } from "../resource/names.ts";
import { namesArchive, type PaxosCluster } from "../resource/paxos-cluster.ts";
import { backupLabels, chartLabels, controllerLabels, memberLabels } from "./labels.ts";
import { ownedMetadata } from "./owner.ts";
import type { Installation } from "../resource/installation.ts";

/** The label that both the Prometheus operator and Prometheus' own chart put on Prometheus pods. */
const PROMETHEUS = { [NAME_LABEL]: "prometheus" };

/**
 * The DNS ports to allow. Some distributions' DNS pods use 5353, and a policy sees the pod's port, not the Service's.
 */
const DNS_PORTS = [53, 5353];

/** An ingress rule as the API server takes it. The client library's type does not fit: it calls `from` `_from`. */
interface IngressRule {
  readonly from: readonly V1NetworkPolicyPeer[];
  readonly ports: readonly V1NetworkPolicyPort[];
}

export interface NetworkPolicyObject extends KubernetesObject {
  readonly spec: Omit<V1NetworkPolicySpec, "ingress"> & { readonly ingress: readonly IngressRule[] };
}

/**
 * Allows ingress to members from their peers, the controller, clients and monitoring. Allows egress only to peers and
 * DNS, not even to the API server. Null if the spec disables the policy. Probes come from the node, so policies do not
 * block them.
 */
export function networkPolicy(cluster: PaxosCluster, installation?: Installation): NetworkPolicyObject | null {
  const { metadata, spec } = cluster;
  if (spec.networkPolicy?.enabled === false) return null;
  const { namespace = metadata.namespace, metricsNamespaces = [] } = installation ?? {};
  const prometheus = podsIn([metadata.namespace, namespace, ...metricsNamespaces], PROMETHEUS);
  const peers: V1NetworkPolicyPeer = { podSelector: { matchLabels: memberLabels(metadata.name) } };
  return {
    apiVersion: "networking.k8s.io/v1",
    kind: "NetworkPolicy",
    metadata: ownedMetadata(cluster, namesOf(metadata.name).networkPolicy),
    spec: {
      podSelector: { matchLabels: memberLabels(metadata.name) },
      policyTypes: ["Ingress", "Egress"],
      ingress: [
        toMembers([peers]),
        toMembers([...podsIn([namespace], controllerLabels()), ...chartPods(), ...backups(cluster)]),
        ...clientsAndMonitoring(cluster, prometheus),
      ],
      egress: egressToMembers(cluster),
    },
  };
}

/**
 * Lets the pods that save and restore backups work in a namespace that denies all traffic. A policy cannot name a
 * bucket or the cloud's identity service, so pods with a bucket may open any TCP connection.
 */
export function backupNetworkPolicy(cluster: PaxosCluster): NetworkPolicyObject | null {
  const { metadata, spec } = cluster;
  if (spec.networkPolicy?.enabled === false || !namesArchive(spec)) return null;
  const toBucket = (spec.backup?.s3 ?? spec.restoreFrom?.s3) === undefined ? [] : [{ ports: [{ protocol: "TCP" }] }];
  return {
    apiVersion: "networking.k8s.io/v1",
    kind: "NetworkPolicy",
    metadata: ownedMetadata(cluster, namesOf(metadata.name).backupNetworkPolicy),
    spec: {
      podSelector: { matchLabels: backupLabels(metadata.name) },
      policyTypes: ["Ingress", "Egress"],
      ingress: [],
      egress: [...egressToMembers(cluster), ...toBucket],
    },
  };
}

function egressToMembers({ metadata }: PaxosCluster): V1NetworkPolicyEgressRule[] {
  return [
    {
      to: [{ podSelector: { matchLabels: memberLabels(metadata.name) } }],
      ports: [{ protocol: "TCP", port: MEMBER_PORT }],
    },
    // Allow DNS to any destination, because a node-local DNS cache runs outside the pod network.
    { ports: DNS_PORTS.flatMap((port) => ["UDP", "TCP"].map((protocol) => ({ protocol, port }))) },
  ];
}

/**
 * The ingress rules for clients and monitoring. An empty list of sources gets no rule, because a rule without sources
 * would allow everybody.
 */
function clientsAndMonitoring(cluster: PaxosCluster, prometheus: readonly V1NetworkPolicyPeer[]): IngressRule[] {
  const { networkPolicy, security, etcd, service } = cluster.spec;
  const { clients, monitoring = prometheus } = networkPolicy ?? {};
  // Without `networkPolicy.clients`, allow any source if the Service is exposed outside Kubernetes. Clients then arrive
  // with their own address, a node's or the load balancer's, and no selector matches all of these.
  if (clients === undefined && (service?.type ?? "ClusterIP") !== "ClusterIP")
    return [toMembers([]), ...(etcd === undefined ? [] : [toMembers([], ETCD_PORT)])];
  // Also admit the cluster's own namespace for anonymous clients, which no access rule names, and for etcd clients,
  // whose certificate Secrets are there.
  const own = [cluster.metadata.namespace];
  return [
    toMembers(clients ?? clientNamespaces(cluster, security?.clients === "Accept" ? own : [])),
    toMembers(monitoring),
    ...(etcd === undefined ? [] : [toMembers(clients ?? clientNamespaces(cluster, own), ETCD_PORT)]),
  ].filter(({ from }) => from.length > 0);
}

/** The namespaces named in the access rules, plus `more`. A policy cannot select pods by their ServiceAccount. */
function clientNamespaces(cluster: PaxosCluster, more: readonly string[]): V1NetworkPolicyPeer[] {
  return [...new Set([...more, ...clientNamespacesOf(cluster)])].map((namespace) =>
    namespace === cluster.metadata.namespace ? { podSelector: {} } : allOf(namespace),
  );
}

/** Selects pods by label, but only in these namespaces, because anybody could put the labels on a pod elsewhere. */
function podsIn(namespaces: readonly string[], matchLabels: Record<string, string>): V1NetworkPolicyPeer[] {
  return [...new Set(namespaces)].map((namespace) => ({ ...allOf(namespace), podSelector: { matchLabels } }));
}

function allOf(namespace: string): V1NetworkPolicyPeer {
  return { namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": namespace } } };
}

/** The chart's pods, in the cluster's namespace. They must connect regardless of the allowed clients. */
function chartPods(): V1NetworkPolicyPeer[] {
  return ["test", "demo"].map((component) => ({ podSelector: { matchLabels: chartLabels(component) } }));
}

/**
 * The pods that save backups. Like the chart's test, they must be able to connect regardless of the allowed clients.
 */
function backups({ metadata, spec }: PaxosCluster): V1NetworkPolicyPeer[] {
  return spec.backup === undefined ? [] : [{ podSelector: { matchLabels: backupLabels(metadata.name) } }];
}

function toMembers(from: readonly V1NetworkPolicyPeer[], port = MEMBER_PORT): IngressRule {
  return { from, ports: [{ protocol: "TCP", port }] };
}
