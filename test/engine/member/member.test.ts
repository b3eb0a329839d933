import { expect, it } from "vitest";
import { slot } from "../../../src/paxos/ids.ts";
import { encodeValue } from "../../../src/paxos/value.ts";
import { memberIdOf } from "../../../src/simulation/scenario/names.ts";
import { LEADER, LoneMember, SELF } from "./lone-member.ts";

const ballot = { round: 1, memberId: LEADER };
const values = [encodeValue({ kind: "barrier", ballot })];
const ACCEPT = { type: "accept", ballot, firstSlot: slot(1), values, chosenThrough: slot(0) } as const;

it.each([
  ["promise", { type: "prepare", ballot, fromSlot: slot(1) }],
  ["accepted", ACCEPT],
] as const)("a member sends the message %s only once its record is durable", async (type, message) => {
  const lone = new LoneMember();
  const hasAnswered = () => lone.sent.some((sent) => sent.type === "paxos" && sent.message.type === type);
  await lone.receive({ type: "paxos", message });
  expect(hasAnswered()).toBe(false);
  lone.member.durable(lone.records.length);
  expect(hasAnswered()).toBe(true);
});

it("a member that learns of its removal serves no read from its state, which goes stale", async () => {
  const lone = new LoneMember();
  const answers: unknown[] = [];
  lone.member.read((error) => answers.push(error?.code));
  const voters = [2, 3].map((number) => ({ id: memberIdOf(number), name: `m${number}`, address: `m${number}:1` }));
  const removal = encodeValue({
    kind: "configuration",
    origin: ballot,
    configuration: { voters, learners: [], removed: [SELF] },
  });
  await lone.receive({ type: "paxos", message: { ...ACCEPT, values: [...values, removal], chosenThrough: slot(2) } });
  answers.push(lone.member.status.refusal?.code);
  expect(answers).toEqual(["SYNOD_ERR_LEFT", "SYNOD_ERR_LEFT"]);
});
