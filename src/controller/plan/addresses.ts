import { memberAddress, podName } from "../resource/names.ts";
import type { Action } from "./actions.ts";
import { configuredAt, type ClusterState } from "./cluster-state.ts";
import { act, type Step } from "./step.ts";

/**
 * Updates a member's address in the configuration when its pod's address has changed, one member at a time. This
 * happens after a restore into another namespace or Kubernetes cluster, and when `clusterDomain` changes. Without the
 * update, the members can find each other only as long as they all know their previous addresses.
 */
export function changeAddress(clusterState: ClusterState): Step | null {
  const {
    stable,
    name,
    members,
    observed: { cluster },
  } = clusterState;
  if (stable === null) return null;
  const moved = [...members.values()].find(({ id, ordinal }) =>
    configuredAt(clusterState, stable, ordinal).some(
      (member) => member.id === id && member.address !== memberAddress(cluster, ordinal),
    ),
  );
  if (moved === undefined) return null;
  const { ordinal, podUid, id: memberId } = moved;
  const address = memberAddress(cluster, ordinal);
  return act(
    [{ type: "changeAddress", ordinal, podUid, memberId, address, configuration: stable.slot }],
    `${podName(name, ordinal)} is now at ${address}. Updating the configuration as soon as the members can reach it there.`,
  );
}

/**
 * Tells members the IP addresses of running peers that they have no link to. Pods that restart together would otherwise
 * wait until DNS has dropped their old addresses, which takes 30 s on kind.
 */
export function sendPeerAddresses({ members, pods, clusterId }: ClusterState): readonly Action[] {
  const running = [...members.values()].flatMap(({ ordinal, id, name, cluster, fence, peers = [] }) => {
    const ip = pods.get(ordinal)?.ip ?? null;
    if (ip === null || fence !== null || cluster === null || cluster !== (clusterId ?? cluster)) return [];
    return { member: { id, name, ip }, unlinked: peers.filter(({ link }) => link !== "up").map((peer) => peer.id) };
  });
  return running.flatMap(({ member: to, unlinked }) => {
    const peers = running.map(({ member }) => member).filter(({ id }) => unlinked.includes(id));
    return peers.length === 0 ? [] : { type: "sendPeerAddresses", to, peers };
  });
}
