import { SynodError } from "../base/errors/synod-error.ts";
import { followStream } from "../client/admin/event-stream.ts";
import type { Leader, LocalNode, LocalNodes } from "./local-node.ts";
import { fetchStatus } from "../api/calls/member-client.ts";

/** Events that may mean a member has become leader. */
const LEADER_EVENTS = new Set(["electionWon", "leaderReady", "leaderChanged"]);

/**
 * Resolves with the leader as soon as a node reports that role. Follows the events of all running nodes, including
 * those that start later, and reads a node's status when an event may have changed its role. Rejects with
 * `SYNOD_ERR_NO_LEADER` after `timeoutMs`.
 */
export async function awaitLeader(cluster: LocalNodes, timeoutMs: number): Promise<Leader> {
  const done = new AbortController();
  const { promise, resolve, reject } = Promise.withResolvers<Leader>();
  const timer = setTimeout(
    () => reject(new SynodError("SYNOD_ERR_NO_LEADER", `No node became the leader within ${timeoutMs} ms.`)),
    timeoutMs,
  );
  const followed = new Set<string>();
  const followNew = (): void => {
    for (const node of cluster.reachable()) {
      const boot = `${node.name} ${node.pid}`;
      if (followed.has(boot)) continue;
      followed.add(boot);
      follow(node, timeoutMs, done.signal, resolve);
    }
  };
  cluster.on("change", followNew);
  try {
    followNew();
    return await promise;
  } finally {
    cluster.off("change", followNew);
    clearTimeout(timer);
    done.abort();
  }
}

function follow(node: LocalNode, timeoutMs: number, signal: AbortSignal, found: (leader: Leader) => void): void {
  const ask = async (): Promise<void> => {
    const status = await fetchStatus(node.url, timeoutMs, signal);
    if (status?.role === "leader") found({ name: node.name, url: node.url });
  };
  void followStream({
    url: new URL("/v1/events", node.url).href,
    signal,
    onOpen: () => void ask(),
    onEvent: (event) => void (LEADER_EVENTS.has(event.type) ? ask() : undefined),
  });
}
