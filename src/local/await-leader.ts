import { setTimeout as pause } from "node:timers/promises";
import { compareBallots, ZERO_BALLOT } from "../paxos/ballot.ts";
import { fetchStatus } from "../engine/calls/member-client.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import type { Leader, LocalNode } from "./local-node.ts";

/** The pause between two polls of the nodes' statuses. */
const POLL_MS = 20;
/** The timeout of a status request, because a node that is paused during a poll never answers. */
const STATUS_MS = 2_000;

/**
 * Asks `nodes` until one claims to lead. With `unanimous`, all others must name it too. Rejects with
 * `SYNOD_ERR_NO_LEADER` after `timeoutMs`.
 */
export async function awaitLeader(
  nodes: () => readonly LocalNode[],
  timeoutMs: number,
  { unanimous = false } = {},
): Promise<Leader> {
  const deadline = performance.now() + timeoutMs;
  while (performance.now() < deadline) {
    const asked = await Promise.all(
      nodes().map(async ({ name, url }) => ({ name, url, status: await fetchStatus(url, STATUS_MS) })),
    );
    // Take the leader with the highest ballot, because a deposed leader still claims its role for a while.
    const [leader] = asked
      .filter(({ status }) => status?.role === "leader")
      .sort((a, b) => compareBallots(b.status?.ballot ?? ZERO_BALLOT, a.status?.ballot ?? ZERO_BALLOT));
    if (leader !== undefined && (!unanimous || asked.every(({ status }) => status?.leader === leader.name)))
      return { name: leader.name, url: leader.url };
    await pause(POLL_MS);
  }
  throw new SynodError(
    "SYNOD_ERR_NO_LEADER",
    `No node became the leader within ${timeoutMs} ms. A leader needs a majority of the nodes.`,
  );
}
