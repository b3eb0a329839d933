import type { V1Service, V1ServicePort, V1ObjectMeta, V1ServiceSpec } from "@kubernetes/client-node";
import { ETCD_PORT, MEMBER_PORT } from "../../base/defaults.ts";
import { ETCD_PORT_NAME, MEMBER_PORT_NAME, namesOf, ROLE_LABEL } from "../resource/names.ts";
import type { PaxosCluster } from "../resource/paxos-cluster.ts";
import { memberLabels } from "./labels.ts";
import { ownedMetadata } from "./owner.ts";

/** The value of the role label on the leader's pod. */
export const LEADER_ROLE = "leader";

/**
 * The headless Service through which members find each other. It includes unready members: none is ready before they
 * have connected.
 */
export function membersService(cluster: PaxosCluster): V1Service {
  const { name } = cluster.metadata;
  const headless = { clusterIP: "None", publishNotReadyAddresses: true };
  return service(cluster, ownedMetadata(cluster, namesOf(name).members), { ...headless, selector: memberLabels(name) });
}

/** The Service for clients. It selects any ready member; members forward requests to the leader. */
export function clientService(cluster: PaxosCluster): V1Service {
  const { metadata, spec } = cluster;
  const { type = "ClusterIP", annotations, loadBalancerClass, loadBalancerSourceRanges = [] } = spec.service ?? {};
  const owned = ownedMetadata(cluster, namesOf(metadata.name).client);
  const balancer = {
    ...(loadBalancerClass === undefined ? {} : { loadBalancerClass }),
    loadBalancerSourceRanges: [...loadBalancerSourceRanges],
  };
  const own = { type, ...(type === "LoadBalancer" ? balancer : {}), selector: memberLabels(metadata.name) };
  return service(cluster, { ...owned, annotations: { ...owned.annotations, ...annotations } }, own);
}

/**
 * The Service that selects the leader by the label on its pod. It switches to a new leader within a second or two of an
 * election.
 */
export function leaderService(cluster: PaxosCluster): V1Service {
  const { name } = cluster.metadata;
  const selector = { ...memberLabels(name), [ROLE_LABEL]: LEADER_ROLE };
  return service(cluster, ownedMetadata(cluster, namesOf(name).leader), { selector });
}

function service(cluster: PaxosCluster, metadata: V1ObjectMeta, own: V1ServiceSpec): V1Service {
  return { apiVersion: "v1", kind: "Service", metadata, spec: { type: "ClusterIP", ...own, ports: portsOf(cluster) } };
}

/** The ports of a Service. Each has a name, because only named ports get DNS SRV records. */
function portsOf({ spec }: PaxosCluster): V1ServicePort[] {
  const named = (name: string, port: number): V1ServicePort => ({ name, protocol: "TCP", port, targetPort: name });
  return [named(MEMBER_PORT_NAME, MEMBER_PORT), ...(spec.etcd === undefined ? [] : [named(ETCD_PORT_NAME, ETCD_PORT)])];
}
