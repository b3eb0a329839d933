import { MAX_MEMBERS } from "../base/limits.ts";
import { assertConfiguration, type Configuration, isVoter, MAX_REMOVED, type MemberInfo } from "./configuration.ts";
import type { MemberId } from "./ids.ts";

/** A single configuration change. */
export type ConfigurationChange =
  /** Adds a new member as a learner. If it is a member already, but at another address, changes only the address. */
  | { readonly type: "addLearner"; readonly member: MemberInfo }
  /**
   * Makes a learner a voter. With `replaces`, it takes the place of that voter in the same step, so the quorum size
   * stays the same.
   */
  | { readonly type: "promote"; readonly memberId: MemberId; readonly replaces: MemberId | null }
  /** Removes a voter or a learner. */
  | { readonly type: "remove"; readonly memberId: MemberId };

/** Why a change is impossible in this configuration, whatever state its members are in. */
export type ChangeRefusal = "unknownMember" | "removedMember" | "nameTaken" | "tooManyMembers" | "lastVoter";

export type ChangedConfiguration =
  | { readonly configuration: Configuration }
  /** The configuration already has this change: the request is a retry. */
  | { readonly unchanged: true }
  | { readonly refusal: ChangeRefusal };

/** Returns the configuration after `change`. This is a pure function, so anybody can compute the effect of a change. */
export function changeConfiguration(configuration: Configuration, change: ConfigurationChange): ChangedConfiguration {
  const changed =
    change.type === "addLearner"
      ? add(configuration, change.member)
      : change.type === "promote"
        ? promote(configuration, change.memberId, change.replaces)
        : remove(configuration, change.memberId);
  if ("configuration" in changed) assertConfiguration(changed.configuration);
  return changed;
}

function add(configuration: Configuration, member: MemberInfo): ChangedConfiguration {
  const { voters, learners, removed } = configuration;
  const { id: memberId, name } = member;
  if (removed.includes(memberId)) return { refusal: "removedMember" };
  const known = [...voters, ...learners].find(({ id }) => id === memberId);
  if (known?.address === member.address) return { unchanged: true };
  if (known !== undefined) return { configuration: move(configuration, known, member.address) };
  // A learner may have the name of a voter, because it may be about to replace that voter. Two learners never share a
  // name.
  if (learners.some((learner) => learner.name === name)) return { refusal: "nameTaken" };
  if (learners.length >= MAX_MEMBERS) return { refusal: "tooManyMembers" };
  return { configuration: { voters, learners: [...learners, member], removed } };
}

/** Changing an address does not affect quorums, because the member ids stay the same. */
function move({ voters, learners, removed }: Configuration, member: MemberInfo, address: string): Configuration {
  const moved = (members: readonly MemberInfo[]) =>
    members.map((known) => (known === member ? { ...known, address } : known));
  return { voters: moved(voters), learners: moved(learners), removed };
}

function promote(configuration: Configuration, memberId: MemberId, replaces: MemberId | null): ChangedConfiguration {
  const { voters, learners, removed } = configuration;
  if (removed.includes(memberId)) return { refusal: "removedMember" };
  const replacedStays = replaces !== null && isVoter(configuration, replaces);
  if (isVoter(configuration, memberId) && !replacedStays) return { unchanged: true };
  const member = learners.find((known) => known.id === memberId);
  if (member === undefined || (replaces !== null && !replacedStays)) return { refusal: "unknownMember" };
  const staying = voters.filter((voter) => voter.id !== replaces);
  if (staying.some((voter) => voter.name === member.name)) return { refusal: "nameTaken" };
  if (staying.length >= MAX_MEMBERS) return { refusal: "tooManyMembers" };
  const others = learners.filter((learner) => learner !== member);
  return { configuration: { voters: [...staying, member], learners: others, removed: leave(removed, replaces) } };
}

function remove({ voters, learners, removed }: Configuration, memberId: MemberId): ChangedConfiguration {
  if (removed.includes(memberId)) return { unchanged: true };
  const staying = (members: readonly MemberInfo[]) => members.filter((member) => member.id !== memberId);
  const next = { voters: staying(voters), learners: staying(learners), removed: leave(removed, memberId) };
  if (next.voters.length === voters.length && next.learners.length === learners.length)
    return { refusal: "unknownMember" };
  if (next.voters.length === 0) return { refusal: "lastVoter" };
  return { configuration: next };
}

function leave(removed: readonly MemberId[], memberId: MemberId | null): readonly MemberId[] {
  return memberId === null ? removed : [...removed, memberId].slice(-MAX_REMOVED);
}
