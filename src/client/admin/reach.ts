import type { Fetch } from "../../engine/calls/http-call.ts";
import { MemberClient } from "../../engine/calls/member-client.ts";
import type { UnreachablePeer } from "../../api/types.ts";
import { asSentence, SynodError } from "../../base/errors/synod-error.ts";
import type { MemberInfo } from "../../paxos/configuration.ts";
import { attempt } from "../../engine/calls/attempt.ts";

/** Longer than a member takes to check its peers. */
const CALL_MS = 5_000;
const ATTEMPTS = 3;

/**
 * Tells the member at `url` where its peers are, and returns those that it cannot reach there. Null if it does not
 * respond right now.
 */
export async function introduce(
  url: string,
  peers: readonly MemberInfo[],
  fetch: Fetch,
): Promise<readonly UnreachablePeer[] | null> {
  const member = new MemberClient(url, { fetch, timeoutMs: CALL_MS });
  const met = await attempt(url, () => member.probePeers(peers));
  return "result" in met ? met.result : null;
}

/**
 * Throws `SYNOD_ERR_BAD_REQUEST` if a member cannot reach another one at its address. `introduceAll` returns, for each
 * of the members, the peers that it cannot reach. It is called again if there are any, because they may be busy.
 *
 * A typical cause is an address that only works on the caller's machine: localhost, or the published ports of
 * containers.
 */
export async function requireReach(
  members: readonly MemberInfo[],
  introduceAll: () => Promise<readonly (readonly UnreachablePeer[])[]>,
): Promise<void> {
  for (let attempts = 1; ; attempts++) {
    const unreachable = await introduceAll();
    const index = unreachable.findIndex((peers) => peers.length > 0);
    const [gap] = unreachable[index] ?? [];
    if (gap === undefined) return;
    if (attempts < ATTEMPTS) continue;
    const peer = members.find(({ id }) => id === gap.id);
    throw new SynodError(
      "SYNOD_ERR_BAD_REQUEST",
      `${members[index]?.name} cannot reach ${peer?.name} at ${gap.address}. Nothing was changed. ` +
        "Give URLs that the members can use among themselves, not localhost. For containers, run this command inside " +
        `one of them, with the names or addresses of their network. The reason: ${asSentence(gap.problem)}`,
    );
  }
}
