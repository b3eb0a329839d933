import { describe, expect, it } from "vitest";
import { ZERO_BALLOT } from "../../../../src/paxos/ballot.ts";
import { bringsGrowth, DiskSpace } from "../../../../src/engine/member/quota/disk-space.ts";
import type { Configuration } from "../../../../src/paxos/configuration.ts";
import { type MemberId, slot } from "../../../../src/paxos/ids.ts";
import { encodeValue } from "../../../../src/paxos/value.ts";
import { memberIdOf } from "../../../../src/simulation/scenario/names.ts";
import { STORE } from "../../../../src/store/store-state.ts";
import { ballot } from "../../storage/fixtures.ts";
import { del, put } from "../../../store/helpers.ts";

const [one, two, three] = [1, 2, 3].map(memberIdOf) as [MemberId, MemberId, MemberId];
const THREE: Configuration = {
  voters: [1, 2, 3].map((number) => ({ id: memberIdOf(number), name: `m${number}`, address: "" })),
  learners: [],
  removed: [],
};
const anybody = (): boolean => true;

/** The view of member 1 of `voters`. `disks` says which linked members have a full disk. */
function knows(disks: Readonly<Record<number, "room" | "full">>): DiskSpace {
  const space = new DiskSpace(one);
  for (const [number, disk] of Object.entries(disks)) space.set(memberIdOf(Number(number)), disk === "full");
  return space;
}

function voters(count: number): Configuration {
  return {
    ...THREE,
    voters: Array.from({ length: count }, (_, index) => ({
      id: memberIdOf(index + 1),
      name: `m${index + 1}`,
      address: "",
    })),
  };
}

describe("a leader refuses commands that grow the state", () => {
  it("while its own disk is full, and hands over to a linked voter with free space", () => {
    const space = knows({ 2: "room", 3: "room" });
    expect(space.refusesGrowth(THREE)).toBe(false);
    expect(space.successor(THREE, anybody)).toBeNull();
    space.set(one, true);
    expect(space.refusesGrowth(THREE)).toBe(true);
    expect(space.successor(THREE, anybody)).toBe(two);
    expect(space.successor(THREE, (voter) => voter !== two)).toBe(three);
    space.forget(two);
    expect(space.successor(THREE, anybody)).toBe(three);
    space.forget(three);
    expect(space.successor(THREE, anybody)).toBeNull();
    space.set(one, false);
    expect(space.refusesGrowth(THREE)).toBe(false);
  });

  it("while no quorum has free space, and then hands over to nobody", () => {
    const space = knows({ 2: "full", 3: "room" });
    expect(space.refusesGrowth(THREE)).toBe(false);
    space.set(three, true);
    expect(space.refusesGrowth(THREE)).toBe(true);
    space.set(one, true);
    space.set(three, false);
    expect(space.successor(THREE, anybody)).toBeNull();
  });

  it("while no quorum within its reach has free space, and hands over to a voter that may reach one", () => {
    const space = knows({ 2: "full", 3: "room" });
    expect([space.refusesGrowth(voters(5)), space.successor(voters(5), anybody)]).toEqual([true, three]);
    space.set(memberIdOf(4), false);
    expect([space.refusesGrowth(voters(5)), space.successor(voters(5), anybody)]).toEqual([false, null]);
  });

  it("but not because it reaches no quorum at all", () => {
    const space = knows({ 2: "full" });
    expect([space.refusesGrowth(voters(5)), space.successor(voters(5), anybody)]).toEqual([false, null]);
  });
});

it("a member accepts leadership if it reaches a quorum with free space, or if no member does", () => {
  expect(knows({ 2: "room", 3: "room" }).mayLead(voters(5))).toBe(true);
  expect(knows({ 2: "full", 3: "room" }).mayLead(voters(5))).toBe(false);
  expect(knows({ 2: "full", 3: "room", 4: "room" }).mayLead(voters(5))).toBe(true);
  expect(knows({ 2: "full", 3: "full", 4: "full" }).mayLead(voters(5))).toBe(true);
});

it("distinguishes messages that grow the state from barriers and deletes", () => {
  const accept = (...values: Uint8Array[]) => ({
    type: "accept" as const,
    ballot: ballot(1),
    firstSlot: slot(1),
    values,
    chosenThrough: slot(0),
  });
  const deletes = encodeValue({ kind: "commands", origin: ballot(1), commands: [del("a")] });
  const puts = encodeValue({ kind: "commands", origin: ballot(1), commands: [del("a"), put("b", "v")] });
  const barrier = encodeValue({ kind: "barrier", ballot: ballot(1) });
  expect(bringsGrowth(accept(deletes, barrier), STORE.commands)).toBe(false);
  expect(bringsGrowth(accept(barrier, puts), STORE.commands)).toBe(true);
  expect(
    bringsGrowth(
      {
        type: "chosenEntries",
        promised: ZERO_BALLOT,
        fromSlot: slot(1),
        values: [puts],
        chosenThrough: slot(1),
      },
      STORE.commands,
    ),
  ).toBe(true);
  expect(bringsGrowth({ type: "prepare", ballot: ballot(1), fromSlot: slot(1) }, STORE.commands)).toBe(false);
});
