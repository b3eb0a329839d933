import { allMembers, type Configuration, isMember } from "../../paxos/configuration.ts";
import type { MemberId } from "../../paxos/ids.ts";
import { formatPeers, type Peer } from "./peer-list.ts";

/**
 * Says how a member's list differs from the cluster in its folder, or returns null. A member with data ignores its
 * list. It cannot refuse to run, because the two also differ during a recovery or a change of members.
 */
export function describeMismatch(self: MemberId, peers: readonly Peer[], configuration: Configuration): string | null {
  if (!isMember(configuration, self))
    return `The cluster has removed or replaced the member in this folder. To empty the folder, run this with its endpoint: synod member reset ${self}`;
  const members = allMembers(configuration);
  const strangers = without(peers, members);
  const unlisted = without(members, peers);
  const sentences: string[] = [];
  if (strangers.length > 0)
    sentences.push(`Its cluster lacks the listed ${formatPeers(strangers)}. Check that no second cluster runs there.`);
  if (unlisted.length > 0)
    sentences.push(`Its list lacks ${formatPeers(unlisted)}. With an empty folder, it would not look for data there.`);
  return sentences.length === 0 ? null : sentences.join(" ");
}

function without(all: readonly Peer[], some: readonly Peer[]): Peer[] {
  return all.filter((peer) => !some.some(({ name, address }) => name === peer.name && address === peer.address));
}
