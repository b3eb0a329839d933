import { describe, expect, it } from "vitest";
import { SeededRandom } from "../../../src/simulation/scenario/seeded-random.ts";
import {
  hasQuorumConnected,
  type Shape,
  SHAPES,
  type Path,
  cutPaths,
} from "../../../src/simulation/simulator/partitions.ts";

const SIZE = 5;
const MEMBER = 2;

function members(size: number): number[] {
  return Array.from({ length: size }, (_, index) => index + 1);
}

function paths(shape: Shape, size = SIZE): Path[] {
  return cutPaths(shape, members(size), MEMBER, new SeededRandom(3));
}

/** For each member, how many others it still reaches. */
function reached(shape: Shape): number[] {
  return Array.from(
    { length: SIZE },
    (_, index) => SIZE - 1 - paths(shape).filter(([from]) => from === index + 1).length,
  );
}

describe("a partition", () => {
  it("cuts the paths that belong to its shape", () => {
    expect(paths("whole")).toEqual([]);
    expect(reached("alone")).toEqual([3, 0, 3, 3, 3]);
    expect(reached("minority").toSorted()).toEqual([1, 1, 2, 2, 2]);
    expect(reached("hub").toSorted()).toEqual([1, 1, 1, 1, 4]);
    expect(reached("chain").toSorted()).toEqual([1, 1, 2, 2, 2]);
    expect(Math.max(...reached("bridge"))).toBe(4);
    expect(paths("deaf").every(([, to]) => to === MEMBER)).toBe(true);
    expect(paths("mute").every(([from]) => from === MEMBER)).toBe(true);
    expect([paths("deaf").length, paths("mute").length]).toEqual([4, 4]);
  });

  it.each(SHAPES)("of shape %s never cuts a member from itself, at any size", (shape) => {
    for (let size = 2; size <= 9; size++)
      expect(paths(shape, size).every(([from, to]) => from !== to && from <= size && to <= size)).toBe(true);
  });

  it("may or may not leave a member that is connected to a quorum", () => {
    expect(hasQuorumConnected(paths("hub"), members(SIZE))).toBe(true);
    expect(hasQuorumConnected(paths("chain"), members(SIZE))).toBe(true);
    expect(hasQuorumConnected(paths("deaf"), members(SIZE))).toBe(true);
    expect(hasQuorumConnected(paths("chain", 9), members(9))).toBe(false);
    expect(hasQuorumConnected(paths("alone", 2), members(2))).toBe(false);
  });
});
