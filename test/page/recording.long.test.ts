import { describe, expect, it } from "vitest";
import { continueFrom, unusedValue } from "../../src/page/runner/edit.ts";
import { type Frame, record } from "../../src/page/runner/recording.ts";
import { scriptsIn } from "./scripts.ts";

/** Scenarios with thousands of steps take too long here. */
const MAX_FRAMES = 400;

const scenarios = scriptsIn("docs/scenarios").map(([name, text]) => ({
  name,
  text,
  recording: record(text),
}));
const short = scenarios.filter(({ recording }) => recording.frames.length <= MAX_FRAMES);

/** A frame as somebody sees it. The version of a member's view depends on its history. */
function seen({ members, chosen, underWay }: Frame): unknown {
  return {
    members: members.map((view) => ({ ...view, cells: [...view.cells], version: "" })),
    chosen,
    underWay: underWay.map(({ envelope: { from, to, payload } }) => ({ from, to, payload })),
  };
}

describe("a recording", () => {
  it.each(scenarios)("of $name explains each step in a sentence", ({ recording }) => {
    expect(recording).toMatchObject({ failure: null, violation: null, harm: null });
    for (const { why } of recording.frames) expect(why).toMatch(/^[A-Z0-9].*\.$/);
  });

  it.each(scenarios)("of $name has one chosen value in each slot", ({ recording }) => {
    expect(recording.frames.at(-1)?.chosen.filter((values) => values.length !== 1)).toEqual([]);
  });

  it("shares the members that did not change", () => {
    const { frames } = record("cluster 3\ncampaign 1\nrun\n");
    const asked = frames.findIndex(({ message }) => message?.payload.type === "preVote");
    expect(frames[asked]?.members[0]).toBe(frames[asked - 1]?.members[0]);
  });

  it("says what clients hear", () => {
    const { frames } = record("cluster 3\nelect 1\npropose 1 a\nrun\nread 1\nrun\npropose 2 b\npropose 1 c\ncrash 1\n");
    const told = frames.filter(({ isQuiet }) => !isQuiet).map(({ why }) => why);
    for (const text of [
      "The client hears that a is done.",
      "The client reads: a.",
      "Member 2 refuses the write: it is not the leader.",
      "Write c gets no response.",
    ])
      expect(told.filter((why) => why.includes(text))).toHaveLength(1);
  });

  it.each([
    ["kill", "x"],
    ["crash", undefined],
  ])("shows what `%s` leaves of an unsynced value", (command, value) => {
    const { frames, failure } = record(`cluster 3\nelect 1\ndisk 1 manual\npropose 1 x\n${command} 1\nrestart 1\n`);
    expect(failure).toBeNull();
    expect(frames.at(-1)?.members[0]?.cells.get(2)?.value).toBe(value);
  });

  it("does not claim a majority for a candidate that gave up", () => {
    const { frames } = record(
      "cluster 3\ndraw all 0.99\ncampaign 1\nhold promise\nrun\ntick 1 400\ndeliver held promise\n",
    );
    expect(frames.at(-1)?.why).toContain("has given up ballot 1.1");
  });

  it("refuses a script that would run forever", () => {
    expect(record("cluster 1\nrepeat 99999\ntick 1 99999\nend\n").failure?.message).toContain("too long");
  });

  it("reports an invalid script", () => {
    expect(record("cluster 3\nfly 1\n").failure?.message).toBe("line 2: unknown command fly");
    expect(record("repeat 3\n").failure?.message).toContain("repeat without end");
  });
});

describe("a script that goes on from the middle of another", () => {
  it.each(short)("gives what $name showed there", ({ recording }) => {
    const { frames } = recording;
    for (let at = 0; at < frames.length; at += Math.ceil(frames.length / 12)) {
      const text = continueFrom(recording, at, "heal");
      const last = record(text).frames.at(-1) as Frame;
      expect(seen(last), `${text}\nmust lead to frame ${at}`).toEqual(seen(frames[at] as Frame));
    }
  });
});

it("a command that was already cut short can be cut again", () => {
  expect(record(continueFrom(record("cluster 3\ncampaign 1\nrun stop=6\n"), 3, "heal")).failure).toBeNull();
});

it("each request comes from a new person, unless somebody was turned away", () => {
  let script = "cluster 3\nelect 1\npropose 2 Anna\n";
  expect(unusedValue(record(script))).toBe("Anna");
  for (let count = 0; count < 30; count++) script += `propose 1 ${unusedValue(record(script))}\n`;
  const { frames, violation } = record(`${script}run\n`);
  expect(frames.at(-1)?.people.map(({ status }) => status)).toEqual(["has the seat", ...Array(29).fill("sold out")]);
  expect(violation).toBeNull();
});

describe("a mission", () => {
  it.each(["fly 1", "restart 1", "expect leader 2"])("treats %j as a script error, which wins nothing", (commands) => {
    const recording = record(`cluster 3\nelect 1\n${commands}\n`);
    expect(recording).toMatchObject({ failure: expect.any(Error), violation: null, harm: null });
  });

  it.each([
    "propose 2 Anna\npropose 1 Anna\nrun",
    "propose 1 Anna\nrun\npropose 2 Anna",
    "read 2\nhold readIndexReply\nrun\nhold accept to=2\npropose 1 Anna\nrun\ndeliver held readIndexReply\nexpect r1 = nothing",
  ])("sees no harm in %j", (commands) => {
    expect(record(`cluster 3\nelect 1\n${commands}\n`)).toMatchObject({ failure: null, violation: null, harm: null });
  });
});
