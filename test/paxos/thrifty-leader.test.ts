import { describe, expect, it } from "vitest";
import { slot } from "../../src/paxos/ids.ts";
import { Progress } from "../../src/paxos/follower-progress.ts";
import { ReplicaLog } from "../../src/paxos/replica-log.ts";
import { Thrift } from "../../src/paxos/thrifty-leader.ts";
import { memberIdOf } from "../../src/simulation/scenario/names.ts";
import { LoneCore, type LoneCoreOptions, members, NOTHING } from "./lone-core.ts";

/** A thrifty leader that has just had a write chosen in slot 2. `fastest` acknowledged it first. */
function leader(fastest: readonly number[], options: LoneCoreOptions = {}): LoneCore {
  const core = new LoneCore({ thrifty: true, ...options }).serve(fastest).answerHeartbeat(fastest, 1).pass(10);
  core.answerHeartbeat(fastest, 1).pass(100).propose(1_000, "first").acknowledge(2, fastest);
  core.sent.length = 0;
  return core;
}

function receivers(core: LoneCore): number[] {
  return [2, 3, 4, 5].filter((member) => core.all("accept", member).length > 0);
}

describe("a thrifty leader", () => {
  it("sends a new entry only to the fastest followers that make a quorum", () => {
    expect(receivers(leader([3]).propose(1, "a"))).toEqual([3]);
    expect(receivers(leader([5, 3], { size: 5 }).propose(1, "a"))).toEqual([3, 5]);
  });

  it("sends the first entry after a pause to everyone, so that one slow disk does not delay it", () => {
    const core = leader([2]).pass(10);
    core.sent.length = 0;
    expect(receivers(core.propose(1, "a"))).toEqual([2, 3]);
    core.sent.length = 0;
    expect(receivers(core.propose(2, "b"))).toEqual([2]);
  });

  it("sends the other follower all entries in one message, which says what is chosen", () => {
    const core = leader([2]).propose(1, "a").acknowledge(3).propose(2, "b").acknowledge(4);
    expect(core.core.holdsBack).toBe(true);
    core.input({ type: "release" });
    expect(core.all("accept", 3)).toMatchObject([{ firstSlot: 3, values: { length: 2 }, chosenThrough: 4 }]);
    expect(core.core.holdsBack).toBe(false);
  });

  it("still tells the fast follower what is chosen after that, with an empty accept", () => {
    const core = leader([2]).propose(1, "a").acknowledge(3).input({ type: "release" }).pass(10);
    expect(core.last("accept", 2)).toMatchObject({ values: [], chosenThrough: 3 });
    expect([core.all("heartbeat"), core.core.unannounced]).toEqual([[], null]);
  });

  it("collects commands until its own sync ends, or until the release", () => {
    const core = leader([2]);
    core.fastDisk = false;
    expect(core.propose(1, "a").core.collects).toBe(true);
    expect(core.sync().core.collects).toBe(false);
    expect(core.propose(2, "b").input({ type: "release" }).core.collects).toBe(false);
  });

  it("sends everything with an announcement, and before a read is confirmed", () => {
    // A tick also releases entries if none is open, so keep one open.
    expect(receivers(leader([2]).propose(1, "a").propose(2, "b").acknowledge(3).pass(10))).toEqual([2, 3]);
    expect(receivers(leader([2]).propose(1, "a").input({ type: "read", readId: 1 }))).toEqual([2, 3]);
  });

  it("asks its followers for their progress long before they seem to lag, even if no heartbeat is due", () => {
    const core = leader([2]);
    for (let id = 1; id <= 100; id++) core.propose(id, "a").acknowledge(id + 2);
    expect(core.pass(10).all("heartbeat", 3)).toMatchObject([{ chosenThrough: 102 }]);
  });

  it("prefers another follower once that one was faster", () => {
    const core = leader([2]).propose(1, "a").input({ type: "release" }).acknowledge(3, [3]).acknowledge(3, [2]);
    core.sent.length = 0;
    expect(receivers(core.propose(2, "b"))).toEqual([3]);
  });

  it("remembers which follower is faster when the members change", () => {
    const thrift = new Thrift({ configuration: members([1, 2, 3], [4]), log: new ReplicaLog(NOTHING) });
    const follower = (member: number): Progress => new Progress(memberIdOf(member), slot(1), 0);
    const [slow, fast] = [follower(2), follower(3)];
    thrift.track([slow, fast]);
    fast.acknowledge({ from: slot(1), through: slot(1) }, 0);
    thrift.rank();
    thrift.track([slow, fast, follower(4)]);
    expect(thrift.needed(slot(0))).toEqual([fast]);
  });

  it("does not count on a follower without a link, or on a learner", () => {
    const cutOff = leader([2]).input({ type: "linkDown", peer: memberIdOf(2) });
    expect(receivers(cutOff.propose(1, "a"))).toEqual([3]);
    const withLearner = leader([2, 4], { configuration: members([1, 3, 4], [2]) });
    expect(receivers(withLearner.propose(1, "a"))).toEqual([4]);
  });

  it("uses both followers while its own disk is the slowest", () => {
    const core = leader([2]);
    core.fastDisk = false;
    core.propose(1, "a").input({ type: "release" }).acknowledge(3, [2, 3]);
    core.sent.length = 0;
    expect(receivers(core.propose(2, "b"))).toEqual([2, 3]);
    expect(core.core.collects).toBe(false);
  });

  it("holds nothing back from the member that is to take over", () => {
    const core = leader([2]).propose(1, "a");
    expect(receivers(core.input({ type: "transferLeadership", target: memberIdOf(3) }))).toEqual([2, 3]);
  });
});
