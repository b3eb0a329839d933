import { isMemberId } from "../../paxos/ids.ts";

/** The leader of a Paxos cluster, as reported by one of its members. */
export interface LeaderNews {
  /** The id of the Paxos cluster. */
  readonly cluster: string;
  readonly leader: string;
  readonly memberId: string;
  readonly address: string;
  /** The round of the leader's ballot. */
  readonly round: number;
}

/** The longest names and addresses that a member accepts in its configuration. */
const MAX_NAME_CHARS = 64;
const MAX_ADDRESS_CHARS = 262;

/**
 * Parses the data of a `leader` or `leaderChanged` event. Returns null if the member knows of no leader, or the leader
 * is not in its configuration. Malformed data is ignored: it comes over the network, from a process that the controller
 * does not authenticate.
 */
export function parseLeaderNews(data: string): LeaderNews | null {
  const { cluster, leader, leaderId, address, ballot } = parseFields(data);
  const { round, memberId } = fieldsOf(ballot);
  if (!isId(cluster) || !isId(leaderId) || leaderId !== memberId) return null;
  if (!isText(leader, MAX_NAME_CHARS) || !isText(address, MAX_ADDRESS_CHARS)) return null;
  if (typeof round !== "number" || !Number.isSafeInteger(round) || round < 0) return null;
  return { cluster, leader, memberId: leaderId, address, round };
}

function parseFields(data: string): Readonly<Record<string, unknown>> {
  try {
    return fieldsOf(JSON.parse(data));
  } catch {
    return {};
  }
}

function fieldsOf(value: unknown): Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null ? (value as Readonly<Record<string, unknown>>) : {};
}

function isId(value: unknown): value is string {
  return typeof value === "string" && isMemberId(value);
}

function isText(value: unknown, maxChars: number): value is string {
  return typeof value === "string" && value !== "" && value.length <= maxChars;
}
