import type { PeerAddress, Status } from "../../api/types.ts";
import type { MemberId } from "../../paxos/ids.ts";
import type { MemberCalls } from "../member-api/member-calls.ts";

/** The member at `url` has no link to these peers, although they run. */
export interface Introduction {
  readonly url: string;
  readonly peers: readonly PeerAddress[];
}

export function introductionsAmong(
  members: readonly { readonly url: string; readonly status: Status }[],
): readonly Introduction[] {
  return members.flatMap(({ url, status }) => {
    const missed = new Set(status.peers.filter(({ link }) => link !== "up").map(({ id }) => id));
    const peers = members
      .filter((other) => missed.has(other.status.id) && other.status.fence === null)
      .map((other) => ({ id: other.status.id as MemberId, address: new URL(other.url).host }));
    return peers.length === 0 || status.fence !== null ? [] : { url, peers };
  });
}

/**
 * Tells members the IP addresses of their peers. Pods that restart together would otherwise wait until DNS has dropped
 * their old addresses, which takes 30 s on kind. Never rejects, because DNS remains as the slow way.
 */
export async function introduce(calls: MemberCalls, introductions: readonly Introduction[]): Promise<void> {
  await Promise.allSettled(introductions.map(({ url, peers }) => calls.changes(url).probePeers(peers)));
}
