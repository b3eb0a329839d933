import { describe, expect, it } from "vitest";
import { ZERO_BALLOT } from "../../src/paxos/ballot.ts";
import { PaxosCore } from "../../src/paxos/core.ts";
import { slot } from "../../src/paxos/ids.ts";
import { MAX_OPEN_ROUNDS } from "../../src/paxos/read-index.ts";
import { memberIdOf } from "../../src/simulation/scenario/names.ts";
import { ballot, commands, LoneCore, members, NOTHING, snapshotHandle } from "./lone-core.ts";

describe("a leader", () => {
  it("counts its own vote only once its own record is durable", () => {
    const core = new LoneCore().serve();
    core.fastDisk = false;
    core.propose(1, "a").acknowledge(2);
    expect(core.core.status().chosenThrough).toBe(1);
    core.sync();
    expect(core.core.status().chosenThrough).toBe(2);
  });

  it("counts its own vote for no slot beyond the records that are durable", () => {
    const core = new LoneCore().serve();
    core.fastDisk = false;
    const record = core.propose(1, "a").records.length;
    core.propose(2, "b").acknowledge(3).input({ type: "durable", record });
    expect(core.core.status().chosenThrough).toBe(2);
  });

  it("does not lead, even alone, before its ballot is durable", () => {
    const core = new LoneCore({ size: 1 });
    core.fastDisk = false;
    core.input({ type: "campaign" });
    core.input({ type: "durable", record: core.records.length - 1 });
    expect(core.core.leads).toBe(false);
    expect(core.sync().core.leads).toBe(true);
  });

  it("confirms no read once it has heard a heartbeat of a higher ballot", () => {
    const core = new LoneCore().serve().input({ type: "read", readId: 1 });
    core.receive(3, { type: "heartbeat", ballot: ballot(9, 3), nonce: 1, chosenThrough: slot(1) });
    expect(core.answerHeartbeat([2], 1).reads).toEqual([{ readId: 1, ok: false }]);
  });

  it("keeps a read out of all earlier rounds, even when no further round may open", () => {
    const core = new LoneCore().serve();
    const late = MAX_OPEN_ROUNDS.value + 1;
    for (let readId = 1; readId < late; readId++) {
      // Acknowledgements keep the leader in office, but confirm no round.
      core.input({ type: "read", readId }).pass(10).acknowledge(1);
    }
    const { ballot: at, nonce } = core.last("heartbeat");
    core.propose(1, "a").acknowledge(2).input({ type: "read", readId: late }).pass(10);
    core.receive(2, { type: "heartbeatReply", ballot: at, nonce, chosenThrough: slot(1), durableThrough: slot(1) });
    expect(core.reads.filter(({ ok }) => ok)).toHaveLength(MAX_OPEN_ROUNDS.value);
    expect(core.answerHeartbeat([2], 2).reads.at(-1)).toEqual({ readId: late, ok: true, slot: 2 });
  });

  it("reports a chosen slot as unannounced until an accept or a heartbeat has announced it", () => {
    const core = new LoneCore().serve();
    expect(core.core.unannounced).toBe(null);
    core.propose(1, "a").acknowledge(2);
    expect(core.core.unannounced).toBe(2);
    core.propose(2, "b");
    expect([core.core.unannounced, core.last("accept").chosenThrough]).toEqual([null, 2]);
  });

  it("counts acknowledgements only for their own ballot and range", () => {
    const core = new LoneCore().serve().propose(1, "a").propose(2, "b");
    const { ballot: mine } = core.last("accept");
    core.receive(2, { type: "accepted", ballot: ballot(mine.round, 2), from: slot(1), through: slot(3) });
    core.receive(2, { type: "accepted", ballot: ballot(mine.round - 1, 1), from: slot(1), through: slot(3) });
    core.receive(2, { type: "accepted", ballot: mine, from: slot(3), through: slot(3) });
    expect(core.core.status().chosenThrough).toBe(1);
    core.receive(3, { type: "accepted", ballot: mine, from: slot(1), through: slot(2) });
    expect(core.core.status().chosenThrough).toBe(2);
  });

  it("retransmits from the start of a follower's gap, once for each gap", () => {
    const core = new LoneCore({ limits: { maxMessageBytes: 1 } }).serve();
    for (let id = 1; id <= 3; id++) core.propose(id, "x");
    const { ballot: at } = core.last("accept");
    core.sent.length = 0;
    for (let copies = 0; copies < 3; copies++) core.receive(2, { type: "acceptGap", ballot: at, expected: slot(2) });
    expect(core.all("accept", 2).map((message) => message.firstSlot)).toEqual([2, 3, 4]);
    core.receive(2, { type: "acceptGap", ballot: at, expected: slot(3) });
    expect(core.all("accept", 2).map((message) => message.firstSlot)).toEqual([2, 3, 4, 3, 4]);
  });

  it("steps down when it learns that another value was chosen in a slot of its ballot", () => {
    const core = new LoneCore().serve().propose(1, "a");
    core.receive(3, {
      type: "chosenEntries",
      promised: ZERO_BALLOT,
      fromSlot: slot(2),
      values: [commands("z", 9, 3)],
      chosenThrough: slot(2),
    });
    expect(core.core.leads).toBe(false);
    expect(core.events).toContainEqual(expect.objectContaining({ type: "steppedDown", reason: "higherBallot" }));
    expect(core.failed).toEqual([{ proposalId: 1, failure: "superseded" }]);
  });

  it("steps down when it learns of a chosen slot that it never proposed", () => {
    const core = new LoneCore().serve();
    core.receive(3, {
      type: "chosenEntries",
      promised: ZERO_BALLOT,
      fromSlot: slot(2),
      values: [commands("z", 9, 3)],
      chosenThrough: slot(2),
    });
    expect(core.core.leads).toBe(false);
  });

  it("continues when it learns that its own value was chosen", () => {
    const core = new LoneCore().serve().propose(1, "a");
    const { values } = core.last("accept");
    core.receive(3, {
      type: "chosenEntries",
      promised: ZERO_BALLOT,
      fromSlot: slot(2),
      values,
      chosenThrough: slot(2),
    });
    expect(core.core.leads).toBe(true);
    expect(core.chosen.at(-1)).toMatchObject({ slot: 2, proposalId: 1 });
  });

  it("opens a new ballot after installing a snapshot, and sends nothing more in the old one", () => {
    const core = new LoneCore().serve().propose(1, "a");
    core.sent.length = 0;
    core.input({ type: "snapshotInstalled", handle: snapshotHandle(4) });
    expect(core.core.leads).toBe(false);
    expect(core.sent.map(({ message }) => message.type)).toEqual(["preVote", "preVote"]);
  });

  it("campaigns above a refusing member's promise, without waiting for a timeout", () => {
    const core = new LoneCore().serve();
    core.receive(3, { type: "reject", ballot: ballot(1, 1), promised: ballot(8, 3) });
    expect(core.core.leads).toBe(false);
    core.receive(2, {
      type: "preVoteReply",
      nonce: core.last("preVote").nonce,
      granted: true,
      promised: ballot(1, 1),
      chosenThrough: slot(0),
    });
    expect(core.last("prepare").ballot).toEqual(ballot(9, 1));
  });

  it("does not compete with the member that it asked to take over", () => {
    const core = new LoneCore().serve().propose(1, "a");
    core.input({ type: "transferLeadership", target: memberIdOf(3) });
    core.sent.length = 0;
    core.receive(3, { type: "reject", ballot: ballot(1, 1), promised: ballot(2, 3) });
    expect(core.sent).toEqual([]);
    core.receive(3, { type: "prepare", ballot: ballot(2, 3), fromSlot: slot(1) });
    expect(core.core.leads).toBe(false);
    expect(core.events).toContainEqual(expect.objectContaining({ type: "steppedDown", reason: "transferred" }));
  });

  it("steps down after an election timeout without contact with a quorum, and not before", () => {
    const core = new LoneCore().serve().passInContact(2_000);
    expect(core.core.leads).toBe(true);
    core.pass(420);
    expect(core.core.leads).toBe(false);
    expect(core.events).toContainEqual(expect.objectContaining({ type: "steppedDown", reason: "quorumLost" }));
  });

  it("steps down when its disk does not respond for 1.5 s, and probes the disk when idle", () => {
    const core = new LoneCore().serve();
    core.fastDisk = false;
    core.passInContact(1_400).sync().passInContact(3_100);
    expect(core.records).toContainEqual({ type: "probe" });
    core.sync().passInContact(4_400);
    expect(core.core.leads).toBe(true);
    core.passInContact(200);
    expect(core.core.leads).toBe(false);
    expect(core.events).toContainEqual(expect.objectContaining({ type: "steppedDown", reason: "diskStalled" }));
  });
});

describe("a linearizable read", () => {
  it("is answered by a round that started after it, not by late answers to an earlier heartbeat", () => {
    const core = new LoneCore().serve();
    const early = core.last("heartbeat");
    core.input({ type: "read", readId: 1 });
    const { nonce } = core.last("heartbeat");
    expect(nonce).toBeGreaterThan(early.nonce);
    core.receive(2, {
      type: "heartbeatReply",
      ballot: early.ballot,
      nonce: early.nonce,
      chosenThrough: slot(1),
      durableThrough: slot(1),
    });
    expect(core.reads).toEqual([]);
    core.receive(2, {
      type: "heartbeatReply",
      ballot: early.ballot,
      nonce,
      chosenThrough: slot(1),
      durableThrough: slot(1),
    });
    expect(core.reads).toEqual([{ readId: 1, ok: true, slot: 1 }]);
  });

  it("shares the next round if one is in progress", () => {
    const core = new LoneCore().serve().input({ type: "read", readId: 1 });
    const first = core.last("heartbeat");
    core.input({ type: "read", readId: 2 }).input({ type: "read", readId: 3 });
    core.receive(2, {
      type: "heartbeatReply",
      ballot: first.ballot,
      nonce: first.nonce,
      chosenThrough: slot(1),
      durableThrough: slot(1),
    });
    expect(core.reads.map((read) => read.readId)).toEqual([1]);
    core.receive(2, {
      type: "heartbeatReply",
      ballot: first.ballot,
      nonce: core.last("heartbeat").nonce,
      chosenThrough: slot(1),
      durableThrough: slot(1),
    });
    expect(core.reads.map((read) => read.readId)).toEqual([1, 2, 3]);
  });

  it("is refused if the leadership ends before a quorum has answered", () => {
    const core = new LoneCore().serve().input({ type: "read", readId: 1 });
    core.receive(3, { type: "prepare", ballot: ballot(5, 3), fromSlot: slot(2) });
    expect(core.reads).toEqual([{ readId: 1, ok: false }]);
  });

  it("at a follower uses a new nonce for every request, and a late reply answers only the reads before it", () => {
    const core = new LoneCore().receive(2, {
      type: "heartbeat",
      ballot: ballot(1, 2),
      nonce: 1,
      chosenThrough: slot(0),
    });
    core.input({ type: "read", readId: 1 });
    const { nonce: first } = core.last("readIndexRequest");
    core.pass(210).input({ type: "read", readId: 2 }).pass(10);
    const { nonce: second } = core.last("readIndexRequest");
    expect(second).toBeGreaterThan(first);
    core.receive(2, { type: "readIndexReply", ballot: ballot(1, 2), nonce: first, slot: slot(4) });
    core.receive(2, { type: "readIndexReply", ballot: ballot(1, 2), nonce: first, slot: slot(4) });
    expect(core.reads).toEqual([{ readId: 1, ok: true, slot: 4 }]);
    core.receive(2, { type: "readIndexReply", ballot: ballot(1, 2), nonce: second, slot: slot(5) });
    expect(core.reads.slice(1)).toEqual([{ readId: 2, ok: true, slot: 5 }]);
  });
});

describe("a transfer of leadership", () => {
  const transfer = { type: "transferLeadership", target: memberIdOf(2) } as const;

  it("waits until the target has every entry, and queues proposals meanwhile", () => {
    const core = new LoneCore().serve().propose(1, "a").input(transfer).propose(2, "b");
    expect(core.all("transferLeadership")).toEqual([]);
    core.acknowledge(2);
    expect(core.all("transferLeadership", 2)).toMatchObject([{ ballot: ballot(1, 1) }]);
    expect(core.core.status().lastSlot).toBe(2);
  });

  it("does not wait until the leader serves, because the target may be able to when the leader never will", () => {
    const core = new LoneCore({ size: 5 }).lead([2, 3]).input(transfer).acknowledge(1, [2]);
    expect(core.core.status().ready).toBe(false);
    expect(core.all("transferLeadership", 2)).toHaveLength(1);
  });

  it("by a leader that stops comes with a promise, which lets the target win without a round trip", () => {
    const old = new LoneCore()
      .serve()
      .propose(1, "a")
      .input({ ...transfer, stopping: true });
    expect(old.core.leads).toBe(true);
    old.acknowledge(2);
    expect(old.events).toContainEqual(expect.objectContaining({ type: "steppedDown", reason: "transferred" }));
    expect(old.sent.at(-1)).toMatchObject({
      message: { type: "promise" },
      afterRecord: expect.toSatisfy((n) => n > 0),
    });
    const target = new PaxosCore({
      self: memberIdOf(2),
      configuration: members([1, 2, 3]),
      recovered: NOTHING,
      nonceSeed: 0,
    });
    for (const { to, message } of old.sent)
      if (to === memberIdOf(2)) target.step({ type: "message", from: memberIdOf(1), message });
    const { firstRecord, records } = target.takeEffects();
    expect(target.leads, "before its own ballot is durable").toBe(false);
    target.step({ type: "durable", record: firstRecord + records.length - 1 });
    expect(target.status()).toMatchObject({ role: "leader", ballot: ballot(2, 2), chosenThrough: 2 });
  });

  it("comes with no promise if the leader stays", () => {
    const core = new LoneCore().serve().input(transfer);
    expect(core.all("transferLeadership")).toHaveLength(1);
    expect([core.all("promise"), core.all("resign"), core.core.leads]).toEqual([[], [], true]);
  });

  it("releases the queued proposals when it fails", () => {
    const core = new LoneCore().serve().input(transfer).propose(1, "a").passInContact(390);
    expect(core.core.status().lastSlot).toBe(1);
    core.passInContact(20).acknowledge(2);
    expect(core.chosen.at(-1)).toMatchObject({ proposalId: 1 });
  });

  it("limits the size of its queue", () => {
    const core = new LoneCore({ limits: { maxUnchosenBytes: 10 } })
      .serve()
      .input(transfer)
      .propose(1, "12345678")
      .propose(2, "12345678");
    expect(core.failed).toEqual([{ proposalId: 2, failure: "busy" }]);
  });

  it("does not choose a voter that is out of contact", () => {
    const toAny = { type: "transferLeadership", target: null } as const;
    const core = new LoneCore({ size: 5 }).serve([2, 3]).pass(390).answerHeartbeat([3, 4], 0).pass(20).input(toAny);
    expect(core.events.filter(({ type }) => type === "transferStarted")).toMatchObject([{ to: memberIdOf(3) }]);
  });

  it("does not choose a voter whose link is down", () => {
    const toAny = { type: "transferLeadership", target: null } as const;
    const core = new LoneCore({ size: 5 })
      .serve([2, 3])
      .propose(1, "a")
      .acknowledge(2, [2])
      .input({ type: "linkDown", peer: memberIdOf(2) })
      .input(toAny);
    expect(core.events.filter(({ type }) => type === "transferStarted")).toMatchObject([{ to: memberIdOf(3) }]);
  });
});

describe("a member that is asked to take over", () => {
  const heartbeat = (round = 4) =>
    ({ type: "heartbeat", ballot: ballot(round, 2), nonce: 1, chosenThrough: slot(0) }) as const;
  const request = (round = 4, of = 2) => ({ type: "transferLeadership", ballot: ballot(round, of), nonce: 1 }) as const;
  const follow = (size = 5): LoneCore => new LoneCore({ size }).receive(2, heartbeat());
  const asked = (): LoneCore => follow().receive(2, request());
  /** The voter refuses its pre-vote, because it is in contact with a leader. */
  const refuse = (core: LoneCore, from: number, promised = ballot(4, 2)): LoneCore =>
    core.receive(from, {
      type: "preVoteReply",
      nonce: core.last("preVote").nonce,
      granted: false,
      promised,
      chosenThrough: slot(0),
    });

  it("obeys only the leader that it follows, in that leader's ballot", () => {
    expect(follow().receive(3, request()).all("preVote")).toEqual([]);
    expect(follow().receive(2, request(3)).all("preVote")).toEqual([]);
    expect(follow().receive(2, request()).all("preVote", 3)).toHaveLength(1);
  });

  it("campaigns once a quorum has answered, even if all of them follow the leader", () => {
    const core = refuse(asked(), 2);
    expect(core.all("prepare")).toEqual([]);
    expect(refuse(core, 3).last("prepare").ballot).toEqual(ballot(5, 1));
  });

  it("campaigns at once if it is a quorum together with the leader", () => {
    const core = follow(3).receive(2, request());
    expect(core.all("preVote")).toEqual([]);
    expect(core.last("prepare").ballot).toEqual(ballot(5, 1));
  });

  it("keeps following its leader if no quorum answers", () => {
    const core = refuse(asked(), 2);
    for (let heard = 0; heard < 10; heard++) core.pass(80).receive(2, heartbeat());
    expect(core.core.status()).toMatchObject({ role: "follower", leader: memberIdOf(2), ballot: ballot(4, 2) });
    expect(core.all("preVote", 3)).toHaveLength(1);
    expect(refuse(core, 3).all("prepare")).toEqual([]);
  });

  it("keeps collecting answers while the leader's heartbeats arrive", () => {
    expect(refuse(refuse(asked(), 2).pass(80).receive(2, heartbeat()), 3).all("prepare", 2)).toHaveLength(1);
  });

  it("does not count a voter that promised another candidate, and gives up if it does so itself", () => {
    expect(refuse(refuse(asked(), 2), 3, ballot(5, 4)).all("prepare")).toEqual([]);
    const core = asked().receive(4, { type: "prepare", ballot: ballot(5, 4), fromSlot: slot(1) });
    expect(refuse(refuse(core, 2), 3).all("prepare")).toEqual([]);
  });

  it("does nothing while its disk is stalled", () => {
    const core = follow();
    core.fastDisk = false;
    core.receive(2, heartbeat(5));
    for (let heard = 0; heard < 20; heard++) core.pass(80).receive(2, heartbeat(5));
    expect(core.receive(2, request(5)).all("preVote")).toEqual([]);
    expect(core.sync().receive(2, request(5)).all("preVote", 3)).toHaveLength(1);
  });

  it("campaigns once, even if the request arrives several times", () => {
    const core = follow(3).receive(2, request()).pass(2_000).receive(2, request());
    expect(core.all("prepare", 3)).toHaveLength(1);
  });
});

describe("when its leader resigns, a member", () => {
  const OLD = { ballot: ballot(4, 2), chosenThrough: slot(0) };
  const follow = (): LoneCore => new LoneCore({ size: 5 }).receive(2, { type: "heartbeat", nonce: 1, ...OLD });
  const resign = (successor: number) => ({ type: "resign", successor: memberIdOf(successor), ...OLD }) as const;

  it("promises the successor's ballot once, without a prepare", () => {
    const core = follow().receive(2, resign(3)).receive(2, resign(3));
    expect(core.all("promise", 3)).toMatchObject([{ ballot: ballot(5, 3), fromSlot: 1 }]);
    expect(core.core.candidate).toBe(memberIdOf(3));
  });

  it("does not lead before its own ballot is durable, although all others have promised", () => {
    const core = follow();
    core.fastDisk = false;
    core.receive(2, resign(1));
    for (const from of [2, 3, 4, 5])
      core.receive(from, {
        type: "promise",
        ...OLD,
        ballot: ballot(5, 1),
        fromSlot: slot(1),
        entries: [],
        nextSlot: null,
      });
    expect([core.core.leads, core.all("preVote")]).toEqual([false, []]);
    expect(core.sync().events).toContainEqual(expect.objectContaining({ type: "electionWon", reason: "handover" }));
  });

  it.each([1, 3])("ignores a late message that names member %i", (successor) => {
    const core = follow().receive(2, { type: "heartbeat", nonce: 2, ...OLD, ballot: ballot(5, 2) });
    expect(core.receive(2, resign(successor)).core.ballot).toEqual(ballot(5, 2));
  });

  it("campaigns itself if the successor does not", () => {
    expect(follow().receive(2, resign(3)).pass(800).all("preVote", 4)).not.toEqual([]);
  });
});

describe("a pre-vote", () => {
  const ask = { type: "preVote", nonce: 1 } as const;

  it("is refused by a leader, and by a follower in contact with one", () => {
    expect(new LoneCore().serve().receive(3, ask).last("preVoteReply").granted).toBe(false);
    const follower = new LoneCore().receive(2, {
      type: "heartbeat",
      ballot: ballot(4, 2),
      nonce: 1,
      chosenThrough: slot(0),
    });
    expect(follower.pass(390).receive(3, ask).last("preVoteReply").granted).toBe(false);
    expect(follower.pass(20).receive(3, ask).last("preVoteReply").granted).toBe(true);
  });

  it("is granted to the leader itself, and to every member by a follower that saw the leader's link close", () => {
    const follower = new LoneCore().receive(2, {
      type: "heartbeat",
      ballot: ballot(4, 2),
      nonce: 1,
      chosenThrough: slot(0),
    });
    expect(follower.receive(2, ask).last("preVoteReply").granted).toBe(true);
    follower.input({ type: "linkDown", peer: memberIdOf(3) }).receive(3, ask);
    expect(follower.last("preVoteReply").granted).toBe(false);
    follower.input({ type: "linkDown", peer: memberIdOf(2) }).receive(3, ask);
    expect(follower.last("preVoteReply").granted).toBe(true);
  });

  it("is granted to a member with disk space if the leader's disk is full, while the link to the leader is open", () => {
    const disk = (of: number, full: boolean) => ({ type: "peerDisk", peer: memberIdOf(of), full }) as const;
    const follower = new LoneCore().receive(2, {
      type: "heartbeat",
      ballot: ballot(4, 2),
      nonce: 1,
      chosenThrough: slot(0),
    });
    const isGranted = (): boolean => follower.receive(3, ask).last("preVoteReply").granted;
    follower.input(disk(2, true));
    expect(isGranted()).toBe(true);
    follower.input(disk(3, true));
    expect(isGranted()).toBe(false);
    follower.input(disk(3, false)).input(disk(2, false));
    expect(isGranted()).toBe(false);
    follower.input(disk(2, true)).input({ type: "linkDown", peer: memberIdOf(2) });
    follower.receive(2, { type: "heartbeat", ballot: ballot(4, 2), nonce: 2, chosenThrough: slot(0) });
    expect(isGranted()).toBe(false);
  });

  it("raises no ballot and writes no record", () => {
    const core = new LoneCore().receive(3, ask).input({ type: "campaign" }).pass(2_000);
    expect(core.core.status().ballot.round).toBe(0);
    expect(core.records).toEqual([]);
  });
});

describe("a member whose disk failed", () => {
  it("does not vote, propose or answer reads", () => {
    const core = new LoneCore().serve().propose(1, "a").input({ type: "fenced" });
    core.sent.length = 0;
    core
      .receive(2, { type: "prepare", ballot: ballot(9, 2), fromSlot: slot(1) })
      .propose(2, "b")
      .input({ type: "read", readId: 1 })
      .pass(2_000);
    expect(core.sent).toEqual([]);
    expect(core.core.status().role).toBe("fenced");
    expect(core.failed).toContainEqual({ proposalId: 2, failure: "notLeader" });
    expect(core.reads).toEqual([{ readId: 1, ok: false }]);
  });
});
