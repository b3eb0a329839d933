import { describe, expect, it } from "vitest";
import type { Configuration } from "../../../src/paxos/configuration.ts";
import { slot } from "../../../src/paxos/ids.ts";
import type { WalRecord } from "../../../src/paxos/records.ts";
import { encodeValue } from "../../../src/paxos/value.ts";
import { Checker } from "../../../src/simulation/scenario/checker.ts";
import { Disk } from "../../../src/simulation/scenario/disk.ts";
import { memberIdOf, memberInfo, scenarioConfiguration } from "../../../src/simulation/scenario/names.ts";
import { ballot, commands, members } from "../../paxos/lone-core.ts";

/** Slot 1 is decided as `a` at ballot 1.1, by the disks of 1 and 2. */
function decidedA(): Checker {
  const checker = new Checker(scenarioConfiguration(3));
  for (const member of [1, 2]) checker.durable(member, accepted("a", 1, 1));
  return checker;
}

function accepted(text: string, round: number, leader: number, at = 1): WalRecord {
  return { type: "accepted", slot: slot(at), ballot: ballot(round, leader), value: commands(text) };
}

describe("the checker", () => {
  it("detects two decided values in one slot", () => {
    const checker = decidedA();
    checker.durable(2, accepted("b", 2, 3));
    expect(() => checker.durable(3, accepted("b", 2, 3))).toThrow("slot 1 was decided twice: a and b");
  });

  it("detects two proposed values in one slot at one ballot", () => {
    expect(() => decidedA().durable(3, accepted("b", 1, 1))).toThrow("two values were proposed in 1@1.1: a and b");
  });

  it("detects a member that applies an undecided value", () => {
    const entry = (at: number, text: string) => ({ slot: slot(at), value: commands(text), proposalId: null });
    decidedA().applied(3, entry(1, "a"));
    expect(() => decidedA().applied(3, entry(1, "b"))).toThrow("member 3 applied b in slot 1, but a is decided there");
    expect(() => decidedA().applied(3, entry(2, "c"))).toThrow("nothing is decided there");
  });

  it("detects a promise that decreases, within a boot and across a restart", () => {
    const checker = decidedA();
    checker.recorded(1, { type: "promised", ballot: ballot(5, 2) });
    expect(() => checker.recorded(1, accepted("a", 4, 3))).toThrow("although it promised 5.2");
    const disk = new Disk();
    disk.append([{ type: "promised", ballot: ballot(5, 2) }], 1);
    disk.sync();
    checker.leaves(
      1,
      { type: "promise", ballot: ballot(5, 2), fromSlot: slot(1), entries: [], nextSlot: null, chosenThrough: slot(0) },
      disk,
    );
    expect(() => checker.recovered(1, new Disk().recover())).toThrow("member 1 lost its promise 5.2");
  });

  it("detects promises and acknowledgements sent before they are durable", () => {
    const disk = new Disk();
    disk.append([{ type: "promised", ballot: ballot(5, 2) }], 1);
    const promise = {
      type: "promise",
      ballot: ballot(5, 2),
      fromSlot: slot(1),
      entries: [],
      nextSlot: null,
      chosenThrough: slot(0),
    } as const;
    expect(() => decidedA().leaves(1, promise, disk)).toThrow("before that ballot was durable");
    const ack = { type: "accepted", ballot: ballot(1, 1), from: slot(1), through: slot(2) } as const;
    expect(() => decidedA().leaves(1, ack, disk)).toThrow("acknowledged slot 2 at 1.1 without holding it durably");
  });

  it("detects a promise that does not report an accepted slot", () => {
    const disk = new Disk();
    disk.append([accepted("a", 1, 1), { type: "promised", ballot: ballot(5, 2) }], 1);
    disk.sync();
    const promise = {
      type: "promise",
      ballot: ballot(5, 2),
      fromSlot: slot(1),
      entries: [],
      nextSlot: null,
      chosenThrough: slot(0),
    } as const;
    expect(() => decidedA().leaves(1, promise, disk)).toThrow("without reporting slot 1");
  });

  it("detects two leaders of one ballot, even if they are two boots of one member", () => {
    const checker = decidedA();
    checker.won(1, 1, ballot(2, 1));
    expect(() => checker.won(1, 2, ballot(2, 1))).toThrow("both won ballot 2.1");
    expect(() => checker.won(2, 1, ballot(3, 1))).toThrow("won ballot 3.1 of another member");
  });

  it("detects a leader that reports undecided slots as chosen", () => {
    const heartbeat = { type: "heartbeat", ballot: ballot(1, 1), nonce: 1, chosenThrough: slot(2) } as const;
    expect(() => decidedA().leaves(1, heartbeat, new Disk())).toThrow("reported chosen ≤ 2, but only ≤ 1 is decided");
  });

  it("detects a decided proposal that was reported as failed", () => {
    expect(() => decidedA().proposalFailed(["a"])).toThrow("a is decided although its proposal failed");
  });

  it("decides a slot by the voters that the entries below it set, and no others", () => {
    const checker = new Checker(members([1, 2, 3]));
    const entry = configured(1, members([3, 4, 5]));
    for (const member of [4, 5]) checker.durable(member, accepted("a", 1, 1, 2));
    for (const member of [1, 2]) checker.durable(member, entry);
    expect(checker.decidedThrough).toBe(2);
    for (const member of [1, 2]) checker.durable(member, accepted("b", 1, 1, 3));
    expect(checker.decidedThrough).toBe(2);
    expect(checker.configurations.map(({ slot: at }) => at)).toEqual([0, 1]);
  });

  it("detects a leader that proposes without the promises of the governing voters", () => {
    const checker = promisedBy([2], 2);
    expect(() => checker.recorded(1, accepted("b", 2, 1))).not.toThrow();
    expect(() => promisedBy([], 2).recorded(1, accepted("b", 2, 1))).toThrow("without the promises of members(1,2,3)");
    expect(() => promisedBy([4], 2).recorded(1, accepted("b", 2, 1))).toThrow("without the promises of members(1,2,3)");
  });

  it("detects a leader that proposes above its own configuration before it is decided, or without promises of the new voters", () => {
    const checker = promisedBy([2], 1);
    const entry = configured(1, members([1, 4], [], [2, 3]));
    checker.recorded(1, entry);
    expect(() => checker.recorded(1, accepted("b", 1, 1, 2))).toThrow("above the undecided configuration in slot 1");
    for (const member of [1, 2]) checker.durable(member, entry);
    expect(() => checker.recorded(1, accepted("b", 1, 1, 2))).toThrow("without the promises of members(1,4)");
    promise(checker, 4, 1);
    expect(() => checker.recorded(1, accepted("b", 1, 1, 2))).not.toThrow();
  });

  it("detects a campaign of a member that knows of its removal, from this boot or from its disk", () => {
    const checker = new Checker(members([1, 2, 3]));
    const entry = configured(1, members([1, 2], [], [3]));
    for (const member of [1, 2]) checker.durable(member, entry);
    const campaign: WalRecord = { type: "campaign", ballot: ballot(2, 3) };
    expect(() => checker.recorded(3, campaign)).not.toThrow();
    checker.recorded(3, { type: "chosen", through: slot(1) });
    expect(() => checker.recorded(3, { type: "campaign", ballot: ballot(3, 3) })).toThrow(
      "member 3 campaigns at 3.3 although it knows that it was removed",
    );
    const disk = new Disk();
    disk.append([entry, { type: "chosen", through: slot(1) }], 1);
    disk.sync();
    const restarted = new Checker(members([1, 2, 3]));
    for (const member of [1, 2]) restarted.durable(member, entry);
    restarted.recovered(3, disk.recover());
    expect(() => restarted.recorded(3, campaign)).toThrow(
      "member 3 campaigns at 2.3 although it knows that it was removed",
    );
  });

  it("allows a leader of a lower ballot to propose above a configuration that it cannot know", () => {
    const checker = promisedBy([2], 1);
    checker.recorded(1, accepted("a", 1, 1));
    const entry = { ...configured(1, members([3, 4])), ballot: ballot(2, 3) } as WalRecord;
    for (const member of [2, 3]) checker.durable(member, entry);
    expect(() => checker.recorded(1, accepted("b", 1, 1, 2))).not.toThrow();
  });

  it("detects a change that is reported as done before the new voters hold it (rule 16a, change done)", () => {
    const checker = new Checker(members([1, 2, 3]));
    const entry = configured(1, members([1, 4, 5]));
    const disks = new Map([1, 2, 3, 4, 5].map((member) => [member, new Disk()]));
    const diskOf = (member: number): Disk => disks.get(member) as Disk;
    const keep = (member: number, ...records: WalRecord[]): void => {
      diskOf(member).append(records, diskOf(member).durable + 1);
      for (const record of diskOf(member).sync()) checker.durable(member, record);
    };
    expect(() => checker.done(1, 1, diskOf)).toThrow("no configuration is decided there");
    for (const member of [1, 2, 4]) keep(member, entry);
    expect(() => checker.done(1, 1, diskOf)).toThrow("no slot above is decided");
    for (const member of [1, 4]) keep(member, accepted("a", 1, 1, 2));
    for (const member of [1, 2, 3]) keep(member, { type: "chosen", through: slot(1) });
    expect(() => checker.done(1, 1, diskOf)).toThrow(
      "no majority of members(1,4,5) has all slots up to it on disk as chosen",
    );
    const change = { type: "promote", memberId: memberIdOf(4), replaces: memberIdOf(2) } as const;
    expect(() => checker.changed(change, 1, diskOf)).toThrow(
      "reported as done at slot 1, but no majority of members(1,4,5) has all slots",
    );
    keep(4, { type: "chosen", through: slot(1) });
    expect(() => checker.done(1, 1, diskOf)).not.toThrow();
    expect(() => checker.changed(change, 1, diskOf)).not.toThrow();
    expect(checker.doneSlot).toBe(1);
  });

  it("detects a change that is reported as done but missing in the configuration", () => {
    const checker = new Checker(members([1, 2, 3], [4]));
    const diskOf = (): Disk => new Disk();
    for (const member of [1, 2]) checker.durable(member, accepted("a", 1, 1));
    expect(() => checker.changed({ type: "promote", memberId: memberIdOf(4), replaces: null }, 0, diskOf)).toThrow(
      "the configuration there does not contain it",
    );
    expect(() => checker.changed({ type: "remove", memberId: memberIdOf(4) }, 0, diskOf)).toThrow(
      "the configuration there does not contain it",
    );
    expect(() => checker.changed({ type: "addLearner", member: memberInfo(4) }, 7, diskOf)).toThrow(
      "the configuration there does not contain it",
    );
    expect(() => checker.changed({ type: "addLearner", member: memberInfo(4) }, 0, diskOf)).not.toThrow();
  });
});

describe("the checker's test of P2c", () => {
  /** Member 1 of five proposes in slot 1 at ballot 4.1. A vote such as "2a3" says that 2 accepted a in round 3. */
  function propose(text: string, promising: readonly number[], votes: readonly string[]): void {
    const checker = new Checker(scenarioConfiguration(5));
    for (const [member, value = "", round] of votes) checker.durable(Number(member), accepted(value, Number(round), 5));
    for (const member of promising) promise(checker, member, 4);
    checker.recorded(1, accepted(text, 4, 1));
  }

  it.each([
    ["a new value although a promising member has voted", "x", [2, 3], ["2a1"]],
    ["a new value although the leader itself has voted", "x", [2, 3], ["1a1"]],
    ["the value of a lower ballot", "a", [2, 3], ["1a1", "2b2"]],
    ["a value that is the newest only at a higher ballot than its own", "a", [2, 3], ["2b2", "4a5"]],
    ["a new value if each majority of the promising members has a vote", "x", [2, 3, 4], ["2a1", "3a1"]],
  ])("rejects %s", (_what, text, promising, votes) => {
    expect(() => propose(text, promising, votes)).toThrow(`proposed ${text} in 1@4.1, but had to adopt another value`);
  });

  it.each([
    ["the value of the highest ballot", "b", [2, 3], ["1a1", "2b2"]],
    ["a value that was proposed again after another one", "a", [2, 3], ["3a3", "1a1", "2b2"]],
    ["a new value if only members without a promise have voted", "x", [2, 3], ["4a1", "5b2"]],
    ["a new value if some majority of the promising members has not voted", "x", [2, 3, 4], ["2a1"]],
    ["a new value if a member voted only after it promised a higher ballot", "x", [2, 3], ["2a5"]],
    ["a value that the leader only learned to be chosen", "b", [2, 3], ["1a1", "3b2", "4b2", "5b2"]],
  ])("allows %s", (_what, text, promising, votes) => {
    expect(() => propose(text, promising, votes)).not.toThrow();
  });

  it("asks the new voters about the slots above a configuration", () => {
    const proposeAfterVoteOf = (voter: number) => (): void => {
      const checker = new Checker(members([1, 2, 3]));
      for (const member of [1, 2]) checker.durable(member, configured(1, members([1, 4], [], [2, 3])));
      checker.durable(voter, accepted("a", 1, 1, 2));
      for (const member of [2, 3, 4]) promise(checker, member, 2);
      checker.recorded(1, accepted("x", 2, 1, 2));
    };
    expect(proposeAfterVoteOf(4)).toThrow("proposed x in 2@2.1, but had to adopt another value");
    expect(proposeAfterVoteOf(2)).not.toThrow();
  });
});

function configured(at: number, configuration: Configuration): WalRecord {
  return {
    type: "accepted",
    slot: slot(at),
    ballot: ballot(1, 1),
    value: encodeValue({ kind: "configuration", origin: ballot(1, 1), configuration }),
  };
}

function promise(checker: Checker, member: number, round: number): void {
  const disk = new Disk();
  disk.append([{ type: "promised", ballot: ballot(round, 1) }], 1);
  disk.sync();
  checker.leaves(
    member,
    {
      type: "promise",
      ballot: ballot(round, 1),
      fromSlot: slot(1),
      entries: [],
      nextSlot: null,
      chosenThrough: slot(0),
    },
    disk,
  );
}

/** Nothing is decided among 1, 2 and 3; these members promised the ballot of `round` and member 1. */
function promisedBy(promising: readonly number[], round: number): Checker {
  const checker = new Checker(members([1, 2, 3]));
  for (const member of promising) promise(checker, member, round);
  return checker;
}
