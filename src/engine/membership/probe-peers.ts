import type { PeerAddress, UnreachablePeer } from "../cluster/types.ts";
import type { Fetch } from "../calls/http-call.ts";
import { MemberClient } from "../calls/member-client.ts";
import { SynodError } from "../../base/errors/synod-error.ts";

/** The timeout for asking a peer for its identity, which takes four round trips and no sync. */
const CALL_MS = 2_000;

/** Asks the member at each address for its identity. Returns the peers that do not respond or have the wrong id. */
export async function findUnreachable(
  fetch: Fetch,
  peers: readonly PeerAddress[],
): Promise<readonly UnreachablePeer[]> {
  const probed = await Promise.all(peers.map(async (peer) => ({ ...peer, problem: await findProblem(fetch, peer) })));
  return probed.filter((peer): peer is UnreachablePeer => peer.problem !== null);
}

async function findProblem(fetch: Fetch, { id, address }: PeerAddress): Promise<string | null> {
  try {
    const found = await new MemberClient(`http://${address}`, { fetch, timeoutMs: CALL_MS }).identity();
    return found.id === id ? null : `the member ${found.name} answers there, with the id ${found.id}`;
  } catch (error) {
    if (error instanceof SynodError) return error.message;
    throw error;
  }
}
