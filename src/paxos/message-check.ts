import { DecodeError } from "../base/codec/byte-reader.ts";
import { type Ballot, ballotsEqual } from "./ballot.ts";
import { isConfiguration } from "./configuration.ts";
import type { MemberId, Slot } from "./ids.ts";
import type { Message, ValueBytes } from "./messages.ts";
import { checkValue } from "./value.ts";

/**
 * How far a message's round may be ahead of the highest round that this member knows. At one election per second, a
 * member would have to be away for half a year to fall this far behind. Without this bound, one message could use up
 * all rounds.
 */
const MAX_ROUNDS_AHEAD = 2 ** 24;

/** The round limit for a member that has promised nothing yet, and so cannot know how old its cluster is. */
const MAX_FIRST_ROUND = 2 ** 48;

/** No cluster reaches this slot. Below it, adding small numbers to a slot never loses precision. */
const MAX_SLOT = 2 ** 50;

/** The size limit of a value. It exceeds the largest forwarded command, but fits into every message with values. */
const MAX_VALUE_BYTES = 17 * 1024 * 1024;

/** The part of the receiver's state that is needed to validate a message. */
export interface Receiver {
  readonly self: MemberId;
  /** The highest round that the receiver has promised. */
  readonly round: number;
  /** The receiver's ballot and the slot that it proposes next; null if it is not the leader. */
  readonly leader: { readonly ballot: Ballot; readonly nextSlot: Slot } | null;
  /** Whether the receiver knows that a different value is chosen in this slot. */
  conflictsWith(slot: number, value: ValueBytes): boolean;
}

/**
 * The rule that this message breaks; null if there is none (rule 27a, sound messages). No correct member sends such a
 * message: it comes from an outsider, or from a bug. The core relies on this check, and must not receive an invalid
 * message. Some forged messages pass: see docs/contributing/next.md.
 */
export function faultIn(from: MemberId, message: Message, receiver: Receiver): string | null {
  if (from === receiver.self) return "it comes from this member itself";
  const highest = receiver.round === 0 ? MAX_FIRST_ROUND : receiver.round + MAX_ROUNDS_AHEAD;
  const ballot = ballotsIn(message).find(({ round }) => round > highest);
  if (ballot !== undefined) return `round ${ballot.round} is absurdly high`;
  if (slotsIn(message).some((slot) => slot > MAX_SLOT)) return "a slot is absurdly high";
  switch (message.type) {
    case "prepare":
    case "heartbeat":
    case "transferLeadership":
    case "resign":
      return faultOfOwner(from, message.ballot);
    case "accept":
      return faultOfOwner(from, message.ballot) ?? faultInValues(message.values);
    case "accepted": {
      if (message.from > message.through + 1) return "its range runs backwards";
      // Reject a vote for a slot that this leader never proposed. Check only votes for its current ballot, because a
      // power loss may have erased from its log what it proposed at an earlier one.
      const { leader } = receiver;
      const isCurrent = leader !== null && ballotsEqual(message.ballot, leader.ballot);
      return isCurrent && message.through >= leader.nextSlot ? "it accepts what was never proposed" : null;
    }
    case "chosenEntries":
      return faultInChosen(message.values, (index) => message.fromSlot + index, receiver);
    case "promise": {
      // Require rising slots, because a promise that lists a slot twice could report two different values as chosen.
      if (message.entries.some(({ slot }, index, all) => slot <= (all[index - 1]?.slot ?? 0)))
        return "its slots do not rise";
      const chosen = message.entries.filter((entry) => entry.chosen);
      const values = message.entries.map(({ value }) => value);
      return (
        faultInValues(values) ??
        faultInChosen(
          chosen.map(({ value }) => value),
          (index) => chosen[index]?.slot ?? 0,
          receiver,
        )
      );
    }
    default:
      return null;
  }
}

function ballotsIn(message: Message): readonly Ballot[] {
  const ballots = message.type === "promise" ? message.entries.map(({ ballot }) => ballot) : [];
  if ("ballot" in message) ballots.push(message.ballot);
  if ("promised" in message) ballots.push(message.promised);
  return ballots;
}

/** Every numeric field of a message is a slot, except the nonce. */
function slotsIn(message: Message): readonly number[] {
  const slots = message.type === "promise" ? message.entries.map(({ slot }) => slot as number) : [];
  for (const name in message) {
    const value: unknown = message[name as keyof Message];
    if (typeof value === "number" && name !== "nonce") slots.push(value);
  }
  return slots;
}

function faultOfOwner(from: MemberId, ballot: Ballot): string | null {
  return ballot.memberId === from ? null : "it uses the ballot of another member";
}

function faultInChosen(
  values: readonly ValueBytes[],
  slotOf: (index: number) => number,
  receiver: Receiver,
): string | null {
  const other = values.findIndex((value, index) => receiver.conflictsWith(slotOf(index), value));
  return other === -1 ? faultInValues(values) : `another value is chosen in slot ${slotOf(other)}`;
}

function faultInValues(values: readonly ValueBytes[]): string | null {
  try {
    for (const bytes of values) {
      if (bytes.length > MAX_VALUE_BYTES) return "a value is too large";
      const value = checkValue(bytes);
      if (value?.kind === "configuration" && !isConfiguration(value.configuration)) return "a configuration is invalid";
    }
    return null;
  } catch (error) {
    if (error instanceof DecodeError) return `a value is malformed: ${error.message}`;
    throw error;
  }
}
