import type { ElectionReason } from "../../paxos/interface.ts";
import type { EventText } from "../kube/event-recorder.ts";
import type { WonElection } from "../member-api/leader-info.ts";

const CAUSES: Readonly<Record<string, string>> = {
  start: "it found no leader after its start",
  handover: "the previous leader handed over",
  leaderDisconnected: "the connection to the previous leader closed",
  leaderSilent: "the previous leader stopped responding",
  leaderStuck: "the previous leader could not commit writes",
  steppedDown: "it had stepped down, and no other member took over",
} satisfies Record<ElectionReason, string>;

export function electionEvent({ leader, round, reason, atMs }: WonElection): EventText {
  // A member of a later release may know more reasons.
  const cause = Object.hasOwn(CAUSES, reason) ? CAUSES[reason] : `of ${reason}`;
  return {
    type: "Normal",
    reason: "LeaderElected",
    action: "Elect",
    message: `${leader} was elected leader with the ballot ${round}.${leader}, because ${cause}.`,
    once: { id: `-ballot-${round}`, atMs },
  };
}
