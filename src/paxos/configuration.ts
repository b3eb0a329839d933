import { assert } from "../base/codec/assert.ts";
import { MAX_MEMBERS } from "../base/limits.ts";
import type { MemberId } from "./ids.ts";

/** One member of a configuration. `address` (host:port) is a hint: discovery may know a newer one. */
export interface MemberInfo {
  readonly id: MemberId;
  readonly name: string;
  readonly address: string;
}

/**
 * The members of the cluster. Voters make up the quorums; learners receive the log but have no vote. A configuration is
 * itself an entry of the log (rule 16, configuration in the log).
 */
export interface Configuration {
  readonly voters: readonly MemberInfo[];
  readonly learners: readonly MemberInfo[];
  /**
   * Members that were removed, oldest first; at most `MAX_REMOVED`. With this list the cluster can answer a removed
   * member that returns, and a retried request to remove it.
   */
  readonly removed: readonly MemberId[];
}

/** How many removed member ids a configuration keeps. Older ones are forgotten. */
export const MAX_REMOVED = 64;

/** Throws unless the sizes are within bounds and every member id is unique. */
export function assertConfiguration(configuration: Configuration): void {
  const all = [...allMembers(configuration).map((member) => member.id), ...configuration.removed];
  assert(configuration.voters.length >= 1, "a configuration has at least one voter");
  assert(configuration.voters.length <= MAX_MEMBERS, `a configuration has at most ${MAX_MEMBERS} voters`);
  assert(configuration.learners.length <= MAX_MEMBERS, `a configuration has at most ${MAX_MEMBERS} learners`);
  assert(configuration.removed.length <= MAX_REMOVED, `a configuration lists at most ${MAX_REMOVED} removed members`);
  assert(new Set(all).size === all.length, "member ids are unique in a configuration");
}

/** Whether `assertConfiguration` would accept this configuration. */
export function isConfiguration(configuration: Configuration): boolean {
  const { voters, learners, removed } = configuration;
  const all = new Set([...allMembers(configuration).map((member) => member.id), ...removed]);
  return (
    voters.length >= 1 &&
    Math.max(voters.length, learners.length) <= MAX_MEMBERS &&
    removed.length <= MAX_REMOVED &&
    all.size === voters.length + learners.length + removed.length
  );
}

/**
 * The number of voters in a quorum, for phase 1 and phase 2 alike. It is a majority, so any two quorums of a
 * configuration share a member (Paxos Made Simple, section 2.2; rule 19, quorums meet).
 */
export function quorumSize(configuration: Configuration): number {
  return majorityOf(configuration.voters.length);
}

/** The smallest number that is more than half of `count`. */
export function majorityOf(count: number): number {
  return Math.floor(count / 2) + 1;
}

/** Whether the voters that satisfy `holds` are a quorum. Learners never count (rule 17, learner first). */
export function isQuorum(configuration: Configuration, holds: (voter: MemberId) => boolean): boolean {
  let count = 0;
  for (const { id } of configuration.voters) if (holds(id)) count += 1;
  return count >= quorumSize(configuration);
}

/** The highest number that a quorum of the voters has reached. */
export function reachedByQuorum(configuration: Configuration, reachedBy: (voter: MemberId) => number): number {
  const highestFirst = configuration.voters.map(({ id }) => reachedBy(id)).sort((a, b) => b - a);
  return highestFirst[quorumSize(configuration) - 1] as number;
}

export function isVoter(configuration: Configuration, member: MemberId): boolean {
  return configuration.voters.some((voter) => voter.id === member);
}

/** Whether `member` is a voter or a learner. */
export function isMember(configuration: Configuration, member: MemberId): boolean {
  return allMembers(configuration).some(({ id }) => id === member);
}

/** All voters, then all learners. */
export function allMembers(configuration: Configuration): readonly MemberInfo[] {
  return [...configuration.voters, ...configuration.learners];
}
