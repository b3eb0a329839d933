import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { describe, expect, it } from "vitest";
import { letterMoves, memberMoves, movableLetters, networkMoves } from "../../src/page/runner/moves.ts";
import { type Frame, record } from "../../src/page/runner/recording.ts";
import { missionOf } from "../../src/page/words/mission.ts";
import { isHeartbeat } from "../../src/simulation/scenario/network.ts";
import { scriptsIn } from "./scripts.ts";

const WITHOUT_RULE = join(import.meta.dirname, "without-rule.ts");

describe.each(scriptsIn("docs/missions"))("the mission %s", (name, text) => {
  const { start, solution, withoutRule } = missionOf(text);

  it("harms nobody while its rule holds", () => {
    expect(record(solution)).toMatchObject({ failure: null, violation: null, harm: null });
  });

  it("opens with moves that all work", () => {
    const frame = record(start).frames.at(-1) as Frame;
    const owls = frame.members.flatMap((member) => memberMoves(member, "Cleo"));
    for (const [, move] of [...networkMoves(frame), ...owls, ...movableLetters(frame).flatMap(letterMoves)])
      expect(record(start + move).failure, move).toBeNull();
  });

  it("cheats a customer without its rule, but only after the player's moves", async () => {
    const { stdout } = await promisify(execFile)(process.execPath, [WITHOUT_RULE, withoutRule, start, solution]);
    const harm =
      name === "2-offer-a-seat-that-is-sold"
        ? "Anna has the seat, but member 1 says that it is free."
        : "Both Anna and Ben got the last seat.";
    expect(JSON.parse(stdout)).toMatchObject([
      { harm: null, violation: null },
      { harm, violation: expect.any(String) },
    ]);
  });
});

it.each([
  ["3-pull-the-plug", "Member 1 has heard that a majority accepted slot 2.", /on disk/],
  [
    "6-a-letter-from-the-past",
    "Member 1 counts this promise for 1.1 as one for",
    /Member 1 has a majority of promises/,
  ],
])("without its rule, the sentences of %s do not assume it", async (name, told, untrue) => {
  const { solution, withoutRule } = missionOf(new Map(scriptsIn("docs/missions")).get(name) ?? "");
  const { stdout } = await promisify(execFile)(process.execPath, [WITHOUT_RULE, withoutRule, solution]);
  expect(stdout).toContain(told);
  expect(stdout).not.toMatch(untrue);
});

it.each(scriptsIn("docs/lessons"))(
  "no step of the lesson %s draws a lost heartbeat as a lost request",
  (_name, text) => {
    const drawn = record(text).frames.flatMap(({ message, traffic }) => (message === null ? traffic : []));
    expect(drawn.filter(({ envelope, fate }) => fate !== "delivered" && isHeartbeat(envelope.payload))).toEqual([]);
  },
);

it.each([
  ["why a member cannot lead yet", "crash 1\ncampaign 3\nrun", "there may still be a leader"],
  ["nothing about the empty letters that a cut swallows", "partition 1,2|3\npropose 1 Anna\nrun 1000", /^(?!.*lost)/],
])("the sentence after a move tells %s", (_what, moves, sentence) => {
  const { frames } = record(`cluster 3\nelect 1\n${moves}\n`);
  expect(frames.findLast(({ isQuiet }) => !isQuiet)?.why).toMatch(sentence);
});
