import { majorityOf } from "../../paxos/configuration.ts";
import { podName } from "../resource/names.ts";
import { isLive, votersOf } from "./configured-members.ts";
import type { ConfiguredMember, Observed } from "./observed.ts";
import { byOrdinal, configuredAt, type ClusterState } from "./cluster-state.ts";
import { parseRfc3339 } from "../../base/text/rfc3339.ts";

/** A member that is silent for this long is reported. Kubernetes needs about 50 s to notice a dead node. */
const SILENT_MS = 10_000;

/**
 * A member that is down because of its node. "suspected": the member is silent, but Kubernetes has not confirmed a node
 * failure to the controller.
 */
export interface Stranded {
  readonly ordinal: number;
  readonly node: string;
  readonly reason: "gone" | "notReady" | "drained" | "suspected";
}

/** The node on which a member runs, or last ran with its volume. */
export function nodeOf({ pods, claims }: Pick<Observed, "pods" | "claims">, ordinal: number | null): string | null {
  const claim = claims.find((each) => each.ordinal === ordinal && each.bound);
  return pods.find((pod) => pod.ordinal === ordinal)?.node ?? claim?.node ?? null;
}

/**
 * The members that are down because of their nodes. Without a quorum, this includes pods beyond `spec.replicas`,
 * because they keep the cluster from stopping, or from starting with fewer members.
 */
export function strandedMembers(clusterState: ClusterState): readonly Stranded[] {
  const { observed, desired, stable } = clusterState;
  const pods = byOrdinal(observed.pods).filter(({ ordinal }) => ordinal < desired || stable === null);
  return pods.flatMap(({ ordinal }) => {
    const node = nodeOf(observed, ordinal);
    const reason = node === null ? null : whyStranded(clusterState, ordinal, node);
    return node === null || reason === null ? [] : [{ ordinal, node, reason }];
  });
}

function whyStranded(clusterState: ClusterState, ordinal: number, name: string): Stranded["reason"] | null {
  const { nodes, members } = clusterState.observed;
  const pod = clusterState.pods.get(ordinal);
  // An unscheduled pod is stranded only once it is Unschedulable. Before that, it may still get another node.
  if (pod === undefined || (pod.node === null && pod.waiting !== "Unschedulable")) return null;
  const silent = members.every(({ podUid }) => podUid !== pod.uid) && downMs(clusterState, ordinal) >= SILENT_MS;
  if (nodes === null) return silent && (pod.node === null || pod.running) ? "suspected" : null;
  const node = nodes.get(name);
  if (node === undefined) return "gone";
  if (!node.ready) return "notReady";
  if (node.cordoned && pod.node === null) return "drained";
  return silent && pod.ready ? "suspected" : null;
}

/** How long the leaders have heard from no member of this pod, in milliseconds. 0 if that is unknown. */
export function downMs(clusterState: ClusterState, ordinal: number): number {
  const { configuration, observed } = clusterState;
  const configured = configuration?.fromLeader === true ? configuredAt(clusterState, configuration, ordinal) : [];
  return configured.length === 0 ? 0 : Math.min(...configured.map((member) => silenceOf(observed, member)));
}

/** How long a member has been silent. Uses `downSince` from the status, because a new leader does not know. */
function silenceOf({ cluster, nowMs }: Observed, member: ConfiguredMember): number {
  const since = cluster.status?.members?.find(({ id }) => id === member.id)?.downSince ?? "";
  return isLive(member) ? 0 : Math.min(member.heardMs ?? Infinity, nowMs - (parseRfc3339(since) ?? nowMs));
}

/** Whether a majority of the voters is live and has the data without this pod, and no other volume is being deleted. */
export function canSpare(clusterState: ClusterState, ordinal: number): boolean {
  const { stable, name, observed } = clusterState;
  if (stable === null || observed.claims.some((claim) => claim.terminating && claim.ordinal !== ordinal)) return false;
  const voters = votersOf(stable);
  // Do not count members on lost nodes, even if they still respond: Kubernetes is about to delete their pods.
  const going = [{ ordinal }, ...strandedMembers(clusterState)].map((each) => podName(name, each.ordinal));
  const others = voters.filter(
    (voter) => !going.includes(voter.name) && voter.live === true && voter.caughtUp === true,
  );
  return others.length >= majorityOf(voters.length);
}
