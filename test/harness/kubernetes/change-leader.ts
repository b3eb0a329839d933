import { followStream } from "../../../src/client/admin/event-stream.ts";
import { withMemberUrl } from "./member-connection.ts";
import type { PaxosUnderTest } from "./paxos-under-test.ts";
import { until } from "./until.ts";

const BOUND_MS = 60_000;

/** An event of a member, and when it arrived here. */
export interface MemberEvent {
  readonly type: string;
  readonly memberName: string;
  readonly atMs: number;
}

export interface LeaderChange {
  readonly old: string;
  readonly next: string;
  /** The events of all members during the change. */
  readonly events: readonly MemberEvent[];
  /** The time from the election until the leader ConfigMap showed its winner. */
  readonly publishMs: number;
}

/**
 * Calls `remove` with the leader, and resolves when the leader ConfigMap shows the next one. The members' own event
 * streams say who won, independently of the controller.
 */
export async function changeLeader(
  cluster: PaxosUnderTest,
  remove: (leader: string) => Promise<unknown>,
): Promise<LeaderChange> {
  const old = await cluster.leader();
  const stop = new AbortController();
  const shownAtMs = new Map<string | undefined, number>();
  const unsubscribe = cluster.view.onChange(() => {
    const { leader } = cluster.published;
    if (!shownAtMs.has(leader)) shownAtMs.set(leader, performance.now());
  });
  try {
    const events = await collectEvents(cluster, stop.signal);
    await remove(old);
    const isShownWinner = ({ type, memberName }: MemberEvent): boolean =>
      type === "electionWon" && memberName === cluster.published["leader"];
    await until("the ConfigMap shows the winner of an election", BOUND_MS, async () =>
      events.some(isShownWinner) ? null : `it shows ${cluster.published["leader"]} after ${JSON.stringify(events)}`,
    );
    const { memberName: next, atMs } = events.find(isShownWinner) as MemberEvent;
    return { old, next, events, publishMs: (shownAtMs.get(next) as number) - atMs };
  } finally {
    stop.abort();
    unsubscribe();
  }
}

/** Resolves when the streams of all members are open. The list grows until `signal` aborts. */
async function collectEvents({ pods, keys }: PaxosUnderTest, signal: AbortSignal): Promise<readonly MemberEvent[]> {
  const events: MemberEvent[] = [];
  const opened = pods.map((pod) => {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    withMemberUrl(pod, (url) =>
      followStream({
        url: `${url}/v1/events`,
        keys,
        signal,
        onOpen: resolve,
        onEvent: ({ data }) => events.push({ ...(JSON.parse(data) as MemberEvent), atMs: performance.now() }),
      }),
    ).then(() => reject(new Error(`the event stream of ${pod.metadata?.name} did not open`)), reject);
    return promise;
  });
  await Promise.all(opened);
  return events;
}
