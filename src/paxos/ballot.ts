import { type MemberId, NO_MEMBER_ID } from "./ids.ts";

/**
 * The paper's proposal number. Ballots are ordered by round, then by member id. Each one belongs to a single member and
 * to one run of its process, so two proposers never use the same ballot (Paxos Made Simple, section 2.5: disjoint sets
 * of proposal numbers; rule 5a, one boot, one ballot).
 */
export interface Ballot {
  readonly round: number;
  readonly memberId: MemberId;
}

/** Lower than every ballot that a member can own. */
export const ZERO_BALLOT: Ballot = Object.freeze({ round: 0, memberId: NO_MEMBER_ID });

/** A ballot that may have come as JSON, where an id is any text. */
type PlainBallot = { readonly round: number; readonly memberId: string };

/**
 * Formats a ballot for display, such as `7.4821`: the round, then the owner's member id scaled to four digits. It shows
 * the id and not the name, so that the texts compare like the ballots. Two members get the same four digits with a
 * chance of 1 in 9,000, so code must use `compareBallots`.
 */
export function ballotText({ round, memberId }: PlainBallot): string {
  if (round === 0) return "-";
  return `${round}.${1_000 + Math.floor((9_000 * parseInt(memberId.slice(0, 8), 16)) / 2 ** 32)}`;
}

/** Negative if `a < b`, zero if they are equal, positive if `a > b`. */
export function compareBallots(a: PlainBallot, b: PlainBallot): number {
  if (a.round !== b.round) return a.round - b.round;
  if (a.memberId === b.memberId) return 0;
  return a.memberId < b.memberId ? -1 : 1;
}

export function ballotsEqual(a: Ballot, b: Ballot): boolean {
  return a.round === b.round && a.memberId === b.memberId;
}

/** The round in 7 bytes and the member id in 16. These bytes sort like the ballots. */
export function sortableBytes({ round, memberId }: Ballot): Uint8Array {
  const digits = round.toString(16).padStart(14, "0") + memberId;
  return Uint8Array.from({ length: digits.length / 2 }, (_, at) => parseInt(digits.slice(2 * at, 2 * at + 2), 16));
}

export function maxBallot(a: Ballot, b: Ballot): Ballot {
  return compareBallots(a, b) >= 0 ? a : b;
}
