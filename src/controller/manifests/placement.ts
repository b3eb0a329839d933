import type { V1PodSpec } from "@kubernetes/client-node";
import { ZONE_LABEL } from "../resource/names.ts";
import type { PaxosCluster } from "../resource/paxos-cluster.ts";
import { memberLabels } from "./labels.ts";
import { whereImageRuns } from "./pod-parts.ts";

/** A zone weighs more than a node, because its loss takes all of its nodes. */
const WEIGHTS = { [ZONE_LABEL]: 100, "kubernetes.io/hostname": 30 };

/**
 * The fields of a member's pod that choose its node. By default, members prefer to be apart. A spread constraint for
 * zones cannot say that: on nodes without a zone, it makes the scheduler ignore the constraint for nodes too.
 */
export function placement(cluster: PaxosCluster): Partial<V1PodSpec> {
  const { affinity, priorityClassName, topologySpreadConstraints: spread } = cluster.spec;
  // Without a selector, a rule would match no pods and have no effect.
  const members = { labelSelector: { matchLabels: memberLabels(cluster.metadata.name) } };
  const podAntiAffinity = {
    preferredDuringSchedulingIgnoredDuringExecution: Object.entries(WEIGHTS).map(([topologyKey, weight]) => ({
      weight,
      podAffinityTerm: { ...members, topologyKey },
    })),
  };
  return {
    ...(affinity === undefined ? {} : { affinity }),
    ...(spread === undefined
      ? { affinity: { podAntiAffinity, ...affinity } }
      : { topologySpreadConstraints: spread.map((constraint) => ({ ...members, ...constraint })) }),
    ...(priorityClassName === undefined ? {} : { priorityClassName }),
    ...whereImageRuns(cluster),
  };
}
