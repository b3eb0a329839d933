import { MAX_ADDRESS_LENGTH } from "../../net/host-port.ts";
import { integer, nonEmptyText, shape, textLike } from "../../base/input/checks.ts";
import { readId, readMemberName } from "../../engine/storage/directory/origin.ts";
import { tryJson } from "../../base/input/json.ts";

/** The leader of a Paxos cluster, as reported by one of its members. */
export interface LeaderInfo {
  /** The id of the Paxos cluster. */
  readonly cluster: string;
  readonly leader: string;
  readonly memberId: string;
  readonly address: string;
  /** The round of the leader's ballot. */
  readonly round: number;
}

const ballot = shape({ round: integer, memberId: readId });
const leaderEvent = shape({ cluster: readId, leader: readMemberName, leaderId: readId, address: nonEmptyText, ballot });
const electionEvent = shape({
  memberName: readMemberName,
  ballot,
  reason: textLike(/^\w{1,64}$/, "a word"),
  timeMs: integer,
});

/**
 * Parses the data of a `leader` or `leaderChanged` event. Returns null if the member knows of no leader, or the leader
 * is not in its configuration. It checks each field by the same rule as the members do, and ignores malformed data.
 */
export function parseLeaderInfo(data: string): LeaderInfo | null {
  const event = tryJson(leaderEvent, data);
  if (event === null || event.leaderId !== event.ballot.memberId || event.address.length > MAX_ADDRESS_LENGTH)
    return null;
  return { cluster: event.cluster, leader: event.leader, address: event.address, ...event.ballot };
}

/** An election, as reported by its winner. Only the winner knows the reason. */
export interface WonElection extends Pick<LeaderInfo, "leader" | "round" | "memberId"> {
  readonly reason: string;
  /** In milliseconds since 1970. */
  readonly atMs: number;
}

/** Parses the data of an `electionWon` event. Returns null for malformed data. */
export function parseElection(data: string): WonElection | null {
  const event = tryJson(electionEvent, data);
  return event && { leader: event.memberName, reason: event.reason, atMs: event.timeMs, ...event.ballot };
}
