import type { V1Service, V1ServicePort } from "@kubernetes/client-node";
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
  const { metadata } = cluster;
  return {
    apiVersion: "v1",
    kind: "Service",
    metadata: ownedMetadata(cluster, namesOf(metadata.name).members),
    spec: {
      type: "ClusterIP",
      clusterIP: "None",
      publishNotReadyAddresses: true,
      selector: memberLabels(metadata.name),
      ports: portsOf(cluster),
    },
  };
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
  return {
    apiVersion: "v1",
    kind: "Service",
    metadata: { ...owned, annotations: { ...owned.annotations, ...annotations } },
    spec: {
      type,
      ...(type === "LoadBalancer" ? balancer : {}),
      selector: memberLabels(metadata.name),
      ports: portsOf(cluster),
    },
  };
}

/**
 * The Service that selects the leader by the label on its pod. It switches to a new leader within a second or two of an
 * election.
 */
export function leaderService(cluster: PaxosCluster): V1Service {
  const { metadata } = cluster;
  return {
    apiVersion: "v1",
    kind: "Service",
    metadata: ownedMetadata(cluster, namesOf(metadata.name).leader),
    spec: {
      type: "ClusterIP",
      selector: { ...memberLabels(metadata.name), [ROLE_LABEL]: LEADER_ROLE },
      ports: portsOf(cluster),
    },
  };
}

/** Only named ports get SRV records. */
function portsOf({ spec }: PaxosCluster): V1ServicePort[] {
  const named = (name: string, port: number): V1ServicePort => ({ name, protocol: "TCP", port, targetPort: name });
  return [named(MEMBER_PORT_NAME, MEMBER_PORT), ...(spec.etcd === undefined ? [] : [named(ETCD_PORT_NAME, ETCD_PORT)])];
}
