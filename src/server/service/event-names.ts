import type { LeaderInfo, NamedBallot } from "../../api/service.ts";
import type { Ballot } from "../../paxos/ballot.ts";
import { allMembers, type Configuration } from "../../paxos/configuration.ts";
import type { MemberId } from "../../paxos/ids.ts";
import type { PaxosEvent } from "../../paxos/interface.ts";

export function memberName(configuration: Configuration, memberId: MemberId): string | null {
  return allMembers(configuration).find((member) => member.id === memberId)?.name ?? null;
}

export function nameBallot(configuration: Configuration, { round, memberId }: Ballot): NamedBallot {
  return { round, memberName: memberName(configuration, memberId), memberId };
}

/**
 * Describes the leader that a member follows. Right after it promises a new candidate's ballot, a member still reports
 * its old leader. That leader does not own the ballot, so it is left out.
 */
export function leaderNews(
  cluster: string | null,
  configuration: Configuration,
  leader: MemberId | null,
  ballot: Ballot,
): LeaderInfo {
  const followed = leader === ballot.memberId ? leader : null;
  const info = allMembers(configuration).find((member) => member.id === followed);
  return {
    cluster,
    leader: info?.name ?? followed,
    leaderId: followed,
    address: info?.address ?? null,
    ballot: nameBallot(configuration, ballot),
  };
}

/** The fields of a core event, with member ids replaced by names. */
export function nameEvent(configuration: Configuration, event: PaxosEvent): Record<string, unknown> {
  const fields: Record<string, unknown> = {};
  for (const [field, value] of Object.entries(event)) {
    if (field === "type") continue;
    if (field === "ballot") fields[field] = nameBallot(configuration, value as Ballot);
    else if (["from", "to", "leader"].includes(field) && typeof value === "string") {
      fields[field] = memberName(configuration, value as MemberId) ?? value;
    } else fields[field] = value;
  }
  return fields;
}
