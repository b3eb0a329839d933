import { expect, it } from "vitest";
import { conflictOf, extendEpochs, overruledAt } from "../../../../src/engine/member/apply/log-outline.ts";
import { slot } from "../../../../src/paxos/ids.ts";
import { encodeValue } from "../../../../src/paxos/value.ts";
import { memberIdOf } from "../../../../src/simulation/scenario/names.ts";
import { put } from "../../../store/helpers.ts";
import { LEADER, LoneMember, SELF } from "../lone-member.ts";
import { EMPTY_LOG_REPORT } from "../forks/report.ts";

const THIRD = memberIdOf(3);
const ballot = (round: number) => ({ round, memberId: LEADER });

// The running boot has the nonce 1.
it.each([
  [{ nonce: 7, from: 0, through: 41 }, []],
  [{ nonce: 7, from: 0, through: 42 }, ["copied"]],
  [{ nonce: 7, from: 50, through: 60 }, ["copied"]],
  [{ nonce: 1, from: 41, through: 41 }, []],
  [{ nonce: 1, from: 41, through: 42 }, ["copied"]],
])("a member with 41 records hears of its boot %j, and has the fences %j", async (boot, fences) => {
  const lone = new LoneMember();
  await lone.receive({ ...EMPTY_LOG_REPORT, boots: [{ member: SELF, ...boot }] });
  expect(lone.fences.map(({ kind }) => kind)).toEqual(fences);
});

it("the first report on a link has the member's votes, and the boots that it has heard of and keeps", async () => {
  const progress = { peers: null, save: async () => true };
  const lone = new LoneMember({ progress });
  const boots = [1, 2].map((nonce) => ({ member: THIRD, nonce, from: 10 * nonce, through: 10 * nonce + 5 }));
  await lone.receive({ ...EMPTY_LOG_REPORT, boots });
  const values = [encodeValue({ kind: "commands", origin: ballot(1), commands: [put("k", "v")] })];
  const message = { type: "accept", ballot: ballot(1), firstSlot: slot(1), values, chosenThrough: slot(0) } as const;
  await lone.receive({ type: "paxos", message });
  lone.member.linkUp(THIRD, 1);
  expect(lone.sent.findLast(({ type }) => type === "logReport")).toMatchObject({
    votes: [{ slot: 1, origin: ballot(1) }],
    boots: expect.arrayContaining(boots),
  });
  expect(progress.peers).toEqual(expect.arrayContaining(boots));
});

it.each([
  [2, [null, null, null]],
  [3, [3, null, 3]],
  [5, [3, null, 3]],
  [6, [3, null, null]],
])("round 2 chose the slots 3 to 5, so votes of the rounds 1 to 3 for slot %i are overruled at %j", (at, expected) => {
  const outline = { through: slot(5), epochs: [{ slot: slot(3), origin: ballot(2), checksum: 0 }] };
  expect([1, 2, 3].map((round) => overruledAt([{ slot: slot(at), origin: ballot(round) }], outline))).toEqual(expected);
});

it("two logs conflict if different rounds chose a slot, even if a later round is the same", () => {
  const logOf = (...rounds: number[]) => ({
    through: slot(rounds.length),
    epochs: rounds
      .map((round, at) => ({ slot: slot(at + 1), value: encodeValue({ kind: "barrier", ballot: ballot(round) }) }))
      .reduce(extendEpochs, []),
  });
  expect([logOf(1, 2), logOf(1, 3), logOf(1, 3, 4)].map((log) => conflictOf(logOf(1, 2, 4), log))).toEqual([
    null,
    2,
    3,
  ]);
});
