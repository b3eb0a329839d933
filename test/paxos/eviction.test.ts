import { describe, expect, it } from "vitest";
import { ZERO_BALLOT } from "../../src/paxos/ballot.ts";
import { slot } from "../../src/paxos/ids.ts";
import type { LogRead } from "../../src/paxos/interface.ts";
import { memberIdOf } from "../../src/simulation/scenario/names.ts";
import { ballot, commands, LoneCore, snapshotHandle } from "./lone-core.ts";

const VALUE_BYTES = commands("1").length;
const LEADER = ballot(5, 2);

const values = (...slots: number[]): Uint8Array[] => slots.map((at) => commands(String(at)));

/** A follower that keeps two chosen entries in memory. */
function follower(): LoneCore {
  return new LoneCore({ limits: { maxChosenBytes: 2 * VALUE_BYTES, retainedLogBytes: 0, maxMessageBytes: 1_000 } });
}

/** The leader sends these slots, and says that they are chosen. */
function choose(core: LoneCore, ...slots: number[]): LoneCore {
  const [firstSlot, chosenThrough] = [slot(slots[0] ?? 0), slot(slots.at(-1) ?? 0)];
  return core.receive(2, { type: "accept", ballot: LEADER, firstSlot, values: values(...slots), chosenThrough });
}

function catchUp(core: LoneCore, from: number): LoneCore {
  return core.receive(3, { type: "catchUp", fromSlot: slot(from), gap: true });
}

function finishRead(core: LoneCore, ...slots: number[]): LoneCore {
  return core.input({ type: "logRead", read: core.logReads.at(-1) as LogRead, values: values(...slots) });
}

describe("a member with more chosen entries than it keeps in memory", () => {
  it("keeps at most 4,096 of them, however small they are", () => {
    const core = choose(new LoneCore(), ...Array.from({ length: 5_000 }, (_, index) => index + 1));
    expect(catchUp(core, 1).logReads).toMatchObject([{ throughSlot: 5_000 - 4_096 }]);
  });

  it("sends the newest from memory, and reads older ones from its disk", () => {
    const core = catchUp(choose(follower(), 1, 2, 3, 4, 5), 4);
    expect([core.last("chosenEntries").values, core.logReads]).toEqual([values(4, 5), []]);
    catchUp(core, 2);
    expect(core.logReads).toEqual([
      {
        peer: memberIdOf(3),
        request: { type: "catchUp", fromSlot: 2, gap: false },
        throughSlot: 3,
        maxBytes: 2 * 1024 * 1024,
      },
    ]);
    expect(finishRead(core, 2, 3).last("chosenEntries", 3).values).toEqual(values(4, 5));
    expect(core.all("chosenEntries", 3).at(-2)).toEqual({
      type: "chosenEntries",
      promised: LEADER,
      fromSlot: 2,
      values: values(2, 3),
      chosenThrough: 5,
    });
  });

  it("keeps entries in memory until its disk has them", () => {
    const core = follower();
    core.fastDisk = false;
    choose(core, 1, 2, 3, 4, 5).input({ type: "durable", record: 1 });
    expect(catchUp(core, 1).logReads).toEqual([]);
    expect(catchUp(core.sync(), 1).logReads).toHaveLength(1);
  });

  it("reports evicted entries to a candidate as chosen, and says that its report is incomplete", () => {
    const core = choose(follower(), 1, 2, 3, 4, 5);
    core.receive(3, { type: "prepare", ballot: ballot(6, 3), fromSlot: slot(2) });
    expect([core.all("promise"), core.all("promiseNeedsSnapshot")]).toEqual([[], []]);
    expect(finishRead(core, 2).last("promise", 3)).toMatchObject({
      ballot: ballot(6, 3),
      fromSlot: 2,
      entries: [{ slot: 2, ballot: ZERO_BALLOT, chosen: true, value: commands("2") }],
      nextSlot: 3,
    });
  });

  it("rejects a candidate if it has promised a higher ballot during the read", () => {
    const core = choose(follower(), 1, 2, 3, 4, 5);
    core.receive(3, { type: "prepare", ballot: ballot(6, 3), fromSlot: slot(2) });
    core.receive(2, { type: "prepare", ballot: ballot(7, 2), fromSlot: slot(6) });
    expect(finishRead(core, 2).all("promise", 3)).toEqual([]);
    expect(core.last("reject", 3).promised).toEqual(ballot(7, 2));
  });

  it("sends nothing if it was fenced during the read", () => {
    const core = catchUp(choose(follower(), 1, 2, 3, 4, 5), 1).input({ type: "fenced" });
    expect(finishRead(core, 1).all("chosenEntries")).toEqual([]);
  });

  it("offers its snapshot only for the slots that the snapshot covers", () => {
    const core = choose(follower(), 1, 2, 3, 4, 5).input({ type: "snapshotTaken", handle: snapshotHandle(2) });
    expect(catchUp(core, 3).logReads).toHaveLength(1);
    expect(choose(core, 3).all("needsSnapshot")).toEqual([]);
    expect(catchUp(core, 2).all("needsSnapshot")).toEqual([{ type: "needsSnapshot", snapshotSlot: 2 }]);
  });

  it("offers a snapshot if one has replaced the entries on disk during the read", () => {
    const core = catchUp(choose(follower(), 1, 2, 3, 4, 5), 2);
    expect(finishRead(core).last("needsSnapshot", 3).snapshotSlot).toBe(2);
    core.receive(3, { type: "prepare", ballot: ballot(6, 3), fromSlot: slot(2) });
    expect(finishRead(core).last("promiseNeedsSnapshot", 3).snapshotSlot).toBe(2);
    expect([core.all("chosenEntries"), core.all("promise")]).toEqual([[], []]);
  });

  it("serves the entries that its disk keeps below a snapshot, and holds no more in memory for that", () => {
    const core = choose(follower().input({ type: "logKept", above: slot(1) }), 1, 2, 3, 4, 5);
    core.input({ type: "snapshotTaken", handle: snapshotHandle(5) });
    expect(catchUp(core, 2).logReads).toMatchObject([{ throughSlot: 3 }]);
    expect(catchUp(core, 1).all("needsSnapshot")).toHaveLength(1);
    expect(catchUp(core.input({ type: "logKept", above: null }), 2).all("needsSnapshot")).toHaveLength(2);
  });

  it("does not look for a kept entry on its disk before the disk has it", () => {
    const core = follower().input({ type: "logKept", above: slot(0) });
    core.fastDisk = false;
    choose(core, 1, 2, 3, 4, 5).input({ type: "snapshotTaken", handle: snapshotHandle(5) });
    expect(catchUp(core, 1).last("chosenEntries").values).toEqual(values(1, 2, 3, 4, 5));
  });

  it("keeps two entries again after it has installed a snapshot", () => {
    const core = choose(follower(), 1, 2).input({ type: "snapshotInstalled", handle: snapshotHandle(6) });
    expect(catchUp(choose(core, 7, 8), 7).logReads).toEqual([]);
    expect(catchUp(choose(core, 9), 7).logReads).toMatchObject([{ throughSlot: 7 }]);
  });
});

describe("a leader that keeps no chosen entries for itself", () => {
  const limits = { maxChosenBytes: 0, retainedLogBytes: 0 };

  /** Slots 1 to 3 are chosen, and member 3 has acknowledged only the first. */
  function leader(): LoneCore {
    const core = new LoneCore({ limits }).serve([2]).acknowledge(1, [3]);
    return core.propose(1, "a").acknowledge(2, [2]).propose(2, "b").acknowledge(3, [2]).propose(3, "c");
  }

  it("keeps none for a member that is down, and sends it the old ones from the disk when it is back", () => {
    const core = leader().input({ type: "linkDown", peer: memberIdOf(3) });
    core.sent.length = 0;
    expect(core.input({ type: "linkUp", peer: memberIdOf(3) }).proposed(3)).toEqual(["4=c"]);
    expect(catchUp(core, 2).logReads).toMatchObject([{ request: { fromSlot: 2 }, throughSlot: 3 }]);
  });

  it("becomes ready when it learns a slot that a voter had evicted and so did not acknowledge", () => {
    const reported = { slot: slot(1), ballot: ballot(0, 2), chosen: false, value: commands("1") };
    const core = new LoneCore({ limits }).campaign().promises([2], [reported]);
    const own = core.core.ballot;
    core.receive(3, { type: "accepted", ballot: own, from: slot(2), through: slot(2) });
    expect(core.core.status().ready).toBe(false);
    const chosen = { promised: own, fromSlot: slot(1), values: values(1), chosenThrough: slot(1) };
    expect(core.receive(3, { type: "chosenEntries", ...chosen }).core.status().ready).toBe(true);
  });
});

it("a new member installs the snapshot of an old cluster without visiting each slot below it", () => {
  const at = 2 ** 40;
  const core = choose(follower(), 1, 2).input({ type: "snapshotInstalled", handle: snapshotHandle(at) });
  expect(catchUp(choose(core, at + 1), at + 1).last("chosenEntries", 3).values).toEqual(values(at + 1));
});
