import type { ServiceEvent } from "../api/service.ts";
import type { NamedBallot } from "../api/types.ts";
import { systemClock } from "../base/system/system-clock.ts";
import { pause } from "../base/time/clock.ts";
import { followStream } from "../client/admin/event-stream.ts";
import { ballotText, compareBallots } from "../paxos/ballot.ts";
import type { LocalNode } from "../local/local-node.ts";
import { nowMs } from "./time.ts";

/** The pause between attempts to open a member's event stream. A restarted member's election can be seen this late. */
const RECONNECT_MS = 250;
/** Reopen an event stream after this much silence, because a tunnel to a node that has lost power stays open. */
const IDLE_MS = 20_000;

export interface Leader {
  readonly name: string;
  /** The ballot with which this leader was elected, such as "3.4821". */
  readonly ballot: string;
  /** When this command learned of the election, by its own clock, because the member's clock may differ. */
  readonly atMs: number;
  /**
   * When this leader stepped down. Absent if no `steppedDown` event arrived before the next leader was ready, for
   * example because it was killed.
   */
  untilMs?: number;
}

/** Calls `onLeader` for the owner of `first`, and for each leader with a higher ballot, until `signal` is aborted. */
export async function followLeaders(
  nodes: () => readonly LocalNode[],
  first: NamedBallot,
  onLeader: (leader: Leader) => void,
  signal: AbortSignal,
): Promise<void> {
  const announce = (ballot: NamedBallot): NamedBallot & { readonly leader: Leader } => {
    const leader = { name: ballot.memberName ?? ballot.memberId, ballot: ballotText(ballot), atMs: nowMs() };
    onLeader(leader);
    return { ...ballot, leader };
  };
  let last = announce(first);
  const onEvent = ({ data }: { readonly data: string }): void => {
    const { type, ballot } = JSON.parse(data) as ServiceEvent & { readonly ballot: NamedBallot };
    if (type === "steppedDown" && compareBallots(ballot, last) === 0) last.leader.untilMs ??= nowMs();
    if (type !== "leaderReady") return;
    if (compareBallots(ballot, last) > 0) last = announce(ballot);
  };
  const open = new Set<string>();
  for (; !signal.aborted; await pause(systemClock, RECONNECT_MS, signal)) {
    for (const { url, state } of nodes()) {
      if (state !== "running" || open.has(url)) continue;
      open.add(url);
      // Ask for past events too, because a restarted member may have won an election before we reconnect.
      void followStream({ url: `${url}/v1/events`, lastEventId: "0", idleMs: IDLE_MS, signal, onEvent }).then(() =>
        open.delete(url),
      );
    }
  }
}
