import { assert } from "../../base/codec/assert.ts";
import { crc32 } from "../../base/codec/crc32.ts";
import { type Ballot, ballotsEqual, ZERO_BALLOT } from "../../paxos/ballot.ts";
import type { Configuration, MemberInfo } from "../../paxos/configuration.ts";
import { type MemberId, memberId } from "../../paxos/ids.ts";
import type { ValueBytes } from "../../paxos/messages.ts";
import { decodeValue } from "../../paxos/value.ts";

/** Maximum number of members in a scenario: each is one digit. */
export const MAX_SCENARIO_MEMBERS = 9;
/** The most member ids in a simulated run. A run needs more ids than members, because each lost disk uses one up. */
export const MAX_MEMBER_IDS = 59;

/** The member ids by number. Computed once, because checkers need them for every record. */
const MEMBER_IDS = Array.from({ length: MAX_MEMBER_IDS }, (_, index) =>
  memberId(index < MAX_SCENARIO_MEMBERS ? String(index + 1).repeat(32) : String(index + 1).padStart(32, "a")),
);
const DIGIT_ZERO = 48;
const MAX_NAME_LENGTH = 60;
/** Matches everything except printable ASCII. Also matches quotation marks, because the text is shown in quotes. */
const UNREADABLE = /[^ !#-~]+/g;
const decoder = new TextDecoder();

/** In scenarios a member is a digit from 1 to 9. Its member id is that digit 32 times. */
export function memberIdOf(member: number): MemberId {
  const known = MEMBER_IDS[member - 1];
  assert(known !== undefined, () => `${member} is a member of a scenario`);
  return known;
}

/** The number of a member. The inverse of `memberIdOf`. */
export function memberNumber(of: MemberId): number {
  const digit = of.charCodeAt(0) - DIGIT_ZERO;
  return digit <= MAX_SCENARIO_MEMBERS ? digit : Number(of.slice(-2));
}

/** A ballot as one number, for use as a map key. */
export function ballotNumber({ round, memberId }: Ballot): number {
  return round * (MAX_MEMBER_IDS + 1) + memberNumber(memberId);
}

/** A ballot as scenarios write it: round, dot, member. */
export function ballotName(ballot: Ballot): string {
  return ballotsEqual(ballot, ZERO_BALLOT) ? "0" : `${ballot.round}.${memberNumber(ballot.memberId)}`;
}

/** The configuration with members 1 to `size` as voters. */
export function scenarioConfiguration(size: number): Configuration {
  return { voters: Array.from({ length: size }, (_, index) => memberInfo(index + 1)), learners: [], removed: [] };
}

/** The entry of a member in a configuration. */
export function memberInfo(member: number): MemberInfo {
  return { id: memberIdOf(member), name: String(member), address: `${member}:1` };
}

/** The commands in a slot's value as strings. Empty if it holds no commands. */
export function commandTexts(value: ValueBytes): string[] {
  const decoded = decodeValue(value);
  return decoded.kind === "commands" ? decoded.commands.map((command) => decoder.decode(command)) : [];
}

/** A slot's value as scenarios write it. */
export function valueName(value: ValueBytes): string {
  const decoded = decodeValue(value);
  switch (decoded.kind) {
    case "noop":
      return "no-op";
    case "barrier":
      return `barrier(${ballotName(decoded.ballot)})`;
    case "commands":
      return commandTexts(value).join("+");
    case "configuration":
      return configurationName(decoded.configuration);
  }
}

/**
 * A slot's value for error messages: its name if that is short and readable, or else a digest plus the start of the
 * value.
 */
export function valueDigest(value: ValueBytes): string {
  const name = valueName(value);
  if (name.length <= MAX_NAME_LENGTH && name.search(UNREADABLE) === -1) return name;
  const beginning = name.slice(0, MAX_NAME_LENGTH).replace(UNREADABLE, "·");
  return `batch ${crc32(value).toString(16).padStart(8, "0")} of ${value.length} bytes ("${beginning}")`;
}

/** A configuration as scenarios write it: voters, then learners. */
export function configurationName({ voters, learners }: Configuration): string {
  const names = (members: Configuration["voters"]) => members.map((member) => member.name).join(",");
  return `members(${names(voters)}${learners.length === 0 ? "" : `; learning ${names(learners)}`})`;
}
