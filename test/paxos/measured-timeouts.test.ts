import { describe, expect, it } from "vitest";
import { ZERO_BALLOT } from "../../src/paxos/ballot.ts";
import { slot } from "../../src/paxos/ids.ts";
import { DEFAULT_TIMINGS, type Timings } from "../../src/paxos/interface.ts";
import { MAX_OPEN_ROUNDS } from "../../src/paxos/read-index.ts";
import { Timeouts } from "../../src/paxos/measured-timeouts.ts";
import { memberIdOf, scenarioConfiguration } from "../../src/simulation/scenario/names.ts";
import { ballot, LoneCore } from "./lone-core.ts";

/** The timeouts of member 1. Each pair is a member's round trip and sync time. */
function timeoutsOf(latencies: readonly (readonly [number, number])[], timings: Partial<Timings> = {}): Timeouts {
  const configuration = scenarioConfiguration(latencies.length);
  const timeouts = new Timeouts(memberIdOf(1), { ...DEFAULT_TIMINGS, ...timings }, () => configuration);
  latencies.forEach(([roundTripMs, syncMs], index) => timeouts.note(memberIdOf(index + 1), { roundTripMs, syncMs }));
  return timeouts;
}

const evenly = (roundTripMs: number, syncMs: number, timings?: Partial<Timings>): Timeouts =>
  timeoutsOf(
    [
      [0, syncMs],
      [roundTripMs, syncMs],
      [roundTripMs, syncMs],
    ],
    timings,
  );

const all = (timeouts: Timeouts): number[] => [
  timeouts.electionTimeoutMs,
  timeouts.contactMs(memberIdOf(2)),
  timeouts.campaignMs(0),
  timeouts.transferMs(memberIdOf(2)),
  timeouts.diskStallMs,
  timeouts.chosenStallMs,
];

const heartbeat = { type: "heartbeat", ballot: ballot(1, 2), nonce: 1, chosenThrough: slot(0) } as const;
const measured = (member: number, roundTripMs: number, syncMs: number) =>
  ({ type: "latency", member: memberIdOf(member), latency: { roundTripMs, syncMs } }) as const;

describe("the timeouts in force", () => {
  it("are their lower bounds on a fast cluster", () => {
    expect(all(evenly(0, 0))).toEqual([400, 400, 400, 400, 1_500, 1_500]);
  });

  it("all rise on a slow cluster, and all have a ceiling", () => {
    expect(all(evenly(300, 1_000))).toEqual([980, 980, 4_600, 5_580, 4_000, 6_000]);
    expect(all(evenly(1e9, 1e9))).toEqual([3_000, 3_000, 6_000, 6_000, 6_000, 6_000]);
    expect(evenly(0, 0).campaignMs(5_000)).toBe(6_000);
  });

  it("keep a lower bound that is above the ceiling", () => {
    expect(all(evenly(300, 1_000, { electionTimeoutMs: 9_000, diskStallMs: 9_000 }))).toEqual(Array(6).fill(9_000));
  });

  it("do not let a slow minority slow down an election", () => {
    const timeouts = timeoutsOf([
      [0, 1],
      [1, 1],
      [300, 1_000],
    ]);
    expect([timeouts.electionTimeoutMs, timeouts.campaignMs(0)]).toEqual([400, 400]);
    timeouts.forget(memberIdOf(2));
    expect([timeouts.electionTimeoutMs, timeouts.campaignMs(0)]).toEqual([980, 4_600]);
  });
});

describe("on slow disks and links", () => {
  const grant = (nonce: number) =>
    ({ type: "preVoteReply", nonce, granted: true, promised: ZERO_BALLOT, chosenThrough: slot(0) }) as const;

  it("a pre-vote counts although later rounds have begun, but only together with its own round", () => {
    const core = new LoneCore({ size: 5 }).pass(700);
    const [first, second] = core.all("preVote", 2).map(({ nonce }) => nonce) as [number, number];
    expect(core.receive(2, grant(first)).receive(3, grant(second)).all("prepare")).toEqual([]);
    expect(core.receive(3, grant(first)).all("prepare", 2)).toHaveLength(1);
  });

  it("a late pre-vote does not start a campaign against a candidate that has this member's promise", () => {
    const core = new LoneCore().pass(300).receive(3, { type: "prepare", ballot: ballot(1, 3), fromSlot: slot(1) });
    expect(core.receive(2, grant(core.last("preVote").nonce)).all("prepare")).toEqual([]);
  });

  it("a candidate does not count the wait for its own disk, and supports no rival", () => {
    const core = new LoneCore();
    core.fastDisk = false;
    core.campaign().pass(1_000).sync().pass(390);
    expect(core.receive(3, { type: "preVote", nonce: 1 }).last("preVoteReply").granted).toBe(false);
    expect(core.promises([2]).core.leads).toBe(true);
  });

  it("a candidate asks a voter again when its link opens, and no other", () => {
    const core = new LoneCore()
      .campaign()
      .pass(300)
      .input({ type: "linkUp", peer: memberIdOf(3) });
    expect([core.all("prepare", 2).length, core.all("prepare", 3).length]).toEqual([1, 2]);
  });

  it("a leader does not ask new voters again while their promises can still be on the way", () => {
    const core = new LoneCore()
      .serve()
      .answerHeartbeat([2, 3], 1)
      .input(measured(2, 0, 200));
    const asked = core.change({ type: "remove", memberId: memberIdOf(3) }).all("prepare", 2).length;
    expect(core.passInContact(700).all("prepare", 2)).toHaveLength(asked);
    expect(core.passInContact(200).all("prepare", 2)).toHaveLength(asked + 1);
  });

  it("a candidate waits twice as long after each timeout", () => {
    const core = new LoneCore().campaign().pass(400);
    expect(core.core.isCampaigning).toBe(false);
    expect(core.campaign().pass(790).core.isCampaigning).toBe(true);
    expect(core.pass(10).core.isCampaigning).toBe(false);
  });

  it("a candidate that is outbid leaves its rival the time to make its ballot durable", () => {
    const core = new LoneCore().campaign();
    for (const member of [1, 2, 3]) core.core.step(measured(member, 0, 1_000));
    const asked = core.all("preVote", 2).length;
    core.receive(3, { type: "reject", ballot: core.last("prepare").ballot, promised: ballot(9, 3) }).pass(2_000);
    expect(core.all("preVote", 2)).toHaveLength(asked);
    expect(core.pass(250).all("preVote", 2).length).toBeGreaterThan(asked);
  });

  it("a voter starts no campaign while its promise waits for its disk", () => {
    const core = new LoneCore();
    core.fastDisk = false;
    core
      .receive(2, { type: "prepare", ballot: ballot(1, 2), fromSlot: slot(1) })
      .pass(1_000)
      .sync()
      .pass(700);
    expect(core.all("preVote")).toEqual([]);
    expect(core.pass(100).all("preVote", 2)).toHaveLength(1);
  });

  it("a follower waits longer for a far leader, until the link closes", () => {
    const core = new LoneCore()
      .input(measured(2, 300, 0))
      .pass(10)
      .receive(2, heartbeat)
      .pass(970);
    expect(core.core.status().inContact).toBe(true);
    expect(core.input({ type: "linkDown", peer: memberIdOf(2) }).core.electionTimeoutMs).toBe(400);
  });

  it("a leader keeps leading while its syncs take as long as they did before", () => {
    const core = new LoneCore().serve().input(measured(1, 0, 1_000));
    core.fastDisk = false;
    expect(core.propose(1, "a").passInContact(3_900).core.leads).toBe(true);
    expect(core.passInContact(200).core.leads).toBe(false);
  });

  it("a read at the leader does not wait for the round of an earlier one", () => {
    const core = new LoneCore().serve().input({ type: "read", readId: 1 }).input({ type: "read", readId: 2 }).pass(10);
    expect(core.answerHeartbeat([2], 1).reads.map(({ readId }) => readId)).toEqual([1, 2]);
  });

  it("a follower bounds its open requests, and one reply answers all reads before it", () => {
    const core = new LoneCore().receive(2, heartbeat);
    for (let readId = 1; readId <= 70; readId++) core.input({ type: "read", readId }).pass(10).receive(2, heartbeat);
    expect(core.all("readIndexRequest")).toHaveLength(MAX_OPEN_ROUNDS.value);
    const { nonce } = core.pass(200).last("readIndexRequest");
    core.receive(2, { type: "readIndexReply", ballot: ballot(1, 2), nonce, slot: slot(3) });
    expect(core.reads.filter(({ ok }) => ok)).toHaveLength(70);
  });
});
