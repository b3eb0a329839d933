import { describe, expect, it } from "vitest";
import { DEFAULT_LIMITS } from "../../src/engine/transport/limits.ts";
import { slot } from "../../src/paxos/ids.ts";
import { faultIn, type Receiver } from "../../src/paxos/message-check.ts";
import type { Message } from "../../src/paxos/messages.ts";
import { encodeValue } from "../../src/paxos/value.ts";
import { memberIdOf } from "../../src/simulation/scenario/names.ts";
import { ballot, commands } from "./lone-core.ts";

const CHOSEN = commands("chosen");
/** Member 1 leads in round 5, proposes slot 10 next, and knows what is chosen in slot 3. */
const RECEIVER: Receiver = {
  self: memberIdOf(1),
  round: 5,
  leader: { ballot: ballot(5, 1), nextSlot: slot(10) },
  conflictsWith: (at, value) => at === 3 && Buffer.compare(value, CHOSEN) !== 0,
};

const accept = (value: Uint8Array, round = 6, owner = 2): Message => ({
  type: "accept",
  ballot: ballot(round, owner),
  firstSlot: slot(10),
  chosenThrough: slot(9),
  values: [value],
});
const chosen = (value: Uint8Array, from = 3): Message => ({
  type: "chosenEntries",
  promised: ballot(5, 1),
  fromSlot: slot(from),
  chosenThrough: slot(9),
  values: [value],
});
const accepted = (through: number): Message => ({
  type: "accepted",
  ballot: ballot(5, 1),
  from: slot(1),
  through: slot(through),
});

describe("a message from member 2", () => {
  it.each<[string, Message]>([
    ["proposes at its own ballot", accept(CHOSEN)],
    ["brings a ballot after a long absence", accept(CHOSEN, 1_000_000)],
    ["accepts what was proposed", accepted(9)],
    ["repeats what is chosen", chosen(CHOSEN)],
    ["has a random nonce", { type: "preVote", nonce: Number.MAX_SAFE_INTEGER }],
  ])("is valid if it %s", (_what, message) => {
    expect(faultIn(memberIdOf(2), message, RECEIVER)).toBe(null);
  });

  it.each<[string, Message, string]>([
    ["uses another member's ballot", accept(CHOSEN, 6, 3), "ballot of another member"],
    [
      "sends another leader's heartbeat",
      { type: "heartbeat", ballot: ballot(6, 3), nonce: 1, chosenThrough: slot(1) },
      "ballot of another member",
    ],
    [
      "would use up all rounds",
      { type: "prepare", ballot: ballot(Number.MAX_SAFE_INTEGER, 2), fromSlot: slot(1) },
      "absurdly high",
    ],
    [
      "claims to have promised such a round",
      { type: "reject", ballot: ballot(5, 1), promised: ballot(2 ** 40, 2) },
      "absurdly high",
    ],
    ["names a slot that no cluster reaches", { type: "catchUp", fromSlot: slot(2 ** 52), gap: false }, "absurdly high"],
    ["accepts what was never proposed", accepted(10), "never proposed"],
    [
      "accepts a range that runs backwards",
      { type: "accepted", ballot: ballot(5, 1), from: slot(9), through: slot(2) },
      "backwards",
    ],
    ["contradicts what is chosen", chosen(commands("other")), "another value is chosen in slot 3"],
    [
      "has a value that fits in its accept, but not in a promise",
      accept(commands("x".repeat(DEFAULT_LIMITS.messageBytes - 90))),
      "too large",
    ],
    ["has a value that is none", accept(Uint8Array.of(250, 1)), "malformed"],
    [
      "has a configuration without voters",
      accept(
        encodeValue({
          kind: "configuration",
          origin: ballot(6, 2),
          configuration: { voters: [], learners: [], removed: [] },
        }),
      ),
      "configuration is invalid",
    ],
  ])("is refused if it %s", (_what, message, fault) => {
    expect(faultIn(memberIdOf(2), message, RECEIVER)).toContain(fault);
  });

  it("is refused if it pretends to come from the receiver", () => {
    expect(faultIn(memberIdOf(1), accept(CHOSEN, 6, 1), RECEIVER)).toContain("this member itself");
  });
});

it("a member that has promised nothing yet accepts the round of an old cluster, but not every round", () => {
  const newMember: Receiver = { self: memberIdOf(3), round: 0, leader: null, conflictsWith: () => false };
  const prepare = (round: number): Message => ({ type: "prepare", ballot: ballot(round, 2), fromSlot: slot(1) });
  expect(faultIn(memberIdOf(2), prepare(2 ** 30), newMember)).toBeNull();
  expect(faultIn(memberIdOf(2), prepare(2 ** 50), newMember)).toContain("absurdly high");
});

it("a late acknowledgement of an earlier ballot may name slots that the leader has not proposed again", () => {
  const late = { ...accepted(10), ballot: ballot(4, 1) } as Message;
  expect(faultIn(memberIdOf(2), late, RECEIVER)).toBeNull();
});
