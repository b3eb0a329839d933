import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { StateComparison } from "../../../src/member/health/state-comparison.ts";
import type { Configuration } from "../../../src/paxos/configuration.ts";
import { type Slot, slot } from "../../../src/paxos/ids.ts";
import { memberIdOf, scenarioConfiguration } from "../../../src/simulation/scenario/names.ts";

/** The distance between checkpoints. */
const CHECKPOINT = 64;
/** How many of the most common checkpoints are kept. Every eighth belongs to a higher level and is kept longer. */
const KEPT = 16;

const THREE = scenarioConfiguration(3);

/** The comparison of member 1, with checksums by member number. */
function comparisonOf1(checksums: Record<number, number>, at = CHECKPOINT): StateComparison {
  const comparison = new StateComparison(memberIdOf(1));
  for (const [member, checksum] of Object.entries(checksums)) {
    if (member === "1") comparison.applied(slot(at), checksum);
    else comparison.received(memberIdOf(Number(member)), slot(at), checksum);
  }
  return comparison;
}

describe("comparing checksums of the applied state (rule 6, same slot, same state)", () => {
  it("detects that a majority has a different state, and which members that is", () => {
    const verdict = comparisonOf1({ 1: 10, 2: 20, 3: 20 }).compare(THREE);
    expect(verdict).toEqual({ kind: "minority", slot: CHECKPOINT, majority: [memberIdOf(2), memberIdOf(3)] });
  });

  it("accepts its own state if a majority shares it", () => {
    expect(comparisonOf1({ 1: 10, 2: 10, 3: 20 }).compare(THREE)).toEqual({ kind: "fine" });
    expect(comparisonOf1({ 1: 10, 2: 10 }).compare(THREE)).toEqual({ kind: "fine" });
  });

  it.each([
    [3, { 1: 10, 2: 20 }],
    [5, { 1: 10, 2: 20, 3: 30, 4: 20 }],
    [5, { 1: 10, 2: 10, 3: 20 }],
  ])("is undecided when one of %i voters differs and no majority is known yet", (size, checksums) => {
    expect(comparisonOf1(checksums).compare(scenarioConfiguration(size))).toEqual({ kind: "none", slot: CHECKPOINT });
  });

  it("accepts its own state again once a majority shares it, and then ignores the voters that were wrong", () => {
    const comparison = comparisonOf1({ 1: 10, 2: 20 });
    comparison.received(memberIdOf(3), slot(CHECKPOINT), 10);
    expect(comparison.compare(THREE)).toEqual({ kind: "fine" });
    comparison.applied(slot(2 * CHECKPOINT), 11);
    comparison.received(memberIdOf(2), slot(2 * CHECKPOINT), 21);
    expect(comparison.compare(THREE)).toEqual({ kind: "fine" });
    comparison.received(memberIdOf(3), slot(3 * CHECKPOINT), 31);
    comparison.applied(slot(3 * CHECKPOINT), 12);
    expect(comparison.compare(THREE)).toEqual({ kind: "none", slot: 3 * CHECKPOINT });
  });

  it.each([
    [2, { 1: 10, 2: 20 }],
    [3, { 1: 10, 2: 20, 3: 30 }],
    [4, { 1: 10, 2: 10, 3: 20, 4: 20 }],
  ])("is undecided when all of %i voters have reported and none has a majority", (size, checksums) => {
    expect(comparisonOf1(checksums).compare(scenarioConfiguration(size))).toEqual({ kind: "none", slot: CHECKPOINT });
  });

  it("ignores the states of learners, but judges a learner's own state", () => {
    const [first, second, third, fourth] = scenarioConfiguration(4).voters as [never, never, never, never];
    const checksums = { 1: 10, 2: 10, 3: 20, 4: 20 };
    const learnersElsewhere: Configuration = { voters: [first, second], learners: [third, fourth], removed: [] };
    expect(comparisonOf1(checksums).compare(learnersElsewhere)).toEqual({ kind: "fine" });
    const itIsALearner: Configuration = { voters: [third, fourth], learners: [first, second], removed: [] };
    expect(comparisonOf1(checksums).compare(itIsALearner)).toMatchObject({
      kind: "minority",
      majority: [memberIdOf(3), memberIdOf(4)],
    });
  });

  it("compares only checksums of the same slot", () => {
    const comparison = comparisonOf1({ 1: 10 });
    for (const other of [2, 3]) comparison.received(memberIdOf(other), slot(2 * CHECKPOINT), 20);
    expect(comparison.compare(THREE)).toEqual({ kind: "fine" });
  });

  it("uses checksums that arrived before this member reached their slot", () => {
    const comparison = comparisonOf1({ 2: 20, 3: 20 });
    expect(comparison.compare(THREE)).toEqual({ kind: "fine" });
    comparison.applied(slot(CHECKPOINT), 10);
    expect(comparison.compare(THREE)).toMatchObject({ kind: "minority" });
  });

  it("detects a difference at an earlier checkpoint than the newest", () => {
    const comparison = comparisonOf1({ 1: 10, 2: 20, 3: 20 });
    comparison.applied(slot(2 * CHECKPOINT), 11);
    expect(comparison.compare(THREE)).toMatchObject({ kind: "minority", slot: CHECKPOINT });
  });

  it("reports the newest checkpoint, and ignores checksums of other slots", () => {
    const comparison = new StateComparison(memberIdOf(1));
    expect(comparison.newest).toEqual([]);
    expect(comparison.applied(slot(CHECKPOINT - 1), 9)).toBe(false);
    expect(comparison.newest).toEqual([]);
    expect(comparison.applied(slot(CHECKPOINT), 10)).toBe(true);
    expect(comparison.applied(slot(CHECKPOINT + 1), 11)).toBe(false);
    expect(comparison.newest).toEqual([{ slot: CHECKPOINT, checksum: 10 }]);
  });

  it.each([50, 1_000, 20_000])(
    "detects a difference at %i slots per second, although members report at different times",
    (slotsPerSecond) => {
      const comparisons = [1, 2, 3].map((number) => new StateComparison(memberIdOf(number)));
      let applied = 0;
      const verdicts = new Set<string>();
      for (let ms = 0; ms < 30_000; ms += 100) {
        const until = (ms * slotsPerSecond) / 1_000;
        while (applied < until) {
          applied += 1;
          comparisons.forEach((comparison, index) => comparison.applied(slot(applied), index === 0 ? 10 : 20));
        }
        // Each member reports once a second: the first at 0 ms, the second at 300 ms and the third at 700 ms.
        const reporter = [0, 300, 700].indexOf(ms % 1_000);
        if (reporter === -1) continue;
        for (const checkpoint of comparisons[reporter]?.newest ?? []) {
          comparisons.forEach(
            (comparison, index) =>
              index === reporter || comparison.received(memberIdOf(reporter + 1), checkpoint.slot, checkpoint.checksum),
          );
        }
        comparisons.forEach((comparison, index) => verdicts.add(`${index + 1}: ${comparison.compare(THREE).kind}`));
      }
      expect(comparisons.map((comparison) => comparison.compare(THREE).kind)).toEqual(["minority", "fine", "fine"]);
      expect([...verdicts]).not.toContain("2: minority");
      expect([...verdicts]).not.toContain("3: minority");
    },
  );

  it("forgets the oldest checkpoint when there are too many", () => {
    const common = Array.from({ length: 2 * KEPT }, (_, index) => slot((index + 1) * CHECKPOINT)).filter(
      (at) => at % (8 * CHECKPOINT) !== 0,
    );
    const comparison = comparisonOf1({ 1: 10, 2: 20 });
    for (const at of common.slice(1, KEPT)) comparison.applied(at, 0);
    const heldStill = comparisonOf1({ 1: 10, 2: 20, 3: 20 });
    for (const at of common.slice(1, KEPT)) heldStill.applied(at, 0);
    expect(heldStill.compare(THREE)).toMatchObject({ kind: "minority", slot: CHECKPOINT });
    comparison.applied(common[KEPT] as Slot, 0);
    comparison.received(memberIdOf(3), slot(CHECKPOINT), 20);
    expect(comparison.compare(THREE)).toEqual({ kind: "fine" });
  });

  it("keeps its checkpoints when it receives checksums of other slots", () => {
    const comparison = comparisonOf1({ 1: 10, 2: 20 });
    for (let above = 1; above < CHECKPOINT; above++) comparison.received(memberIdOf(2), slot(CHECKPOINT + above), 0);
    for (let above = 1; above < CHECKPOINT; above++)
      comparison.received(memberIdOf(2), slot(2 * CHECKPOINT + above), 0);
    comparison.received(memberIdOf(3), slot(CHECKPOINT), 20);
    expect(comparison.compare(THREE)).toMatchObject({ kind: "minority", slot: CHECKPOINT });
  });

  it("starts over when the state was replaced", () => {
    const comparison = comparisonOf1({ 1: 10, 2: 20, 3: 20 });
    comparison.reset();
    expect(comparison.newest).toEqual([]);
    expect(comparison.compare(THREE)).toEqual({ kind: "fine" });
    comparison.applied(slot(CHECKPOINT), 20);
    expect(comparison.compare(THREE)).toEqual({ kind: "fine" });
  });

  it("leads all members to the same result: one majority is right, or nobody knows", () => {
    fc.assert(
      fc.property(fc.array(fc.constantFrom(10, 20, 30), { minLength: 1, maxLength: 9, size: "max" }), (checksums) => {
        const configuration = scenarioConfiguration(checksums.length);
        const verdicts = checksums.map((own, self) => {
          const comparison = new StateComparison(memberIdOf(self + 1));
          comparison.applied(slot(CHECKPOINT), own);
          checksums.forEach(
            (checksum, member) =>
              member === self || comparison.received(memberIdOf(member + 1), slot(CHECKPOINT), checksum),
          );
          return comparison.compare(configuration).kind;
        });
        const holders = (checksum: number): number => checksums.filter((other) => other === checksum).length;
        const right = checksums.find((checksum) => 2 * holders(checksum) > checksums.length);
        expect(verdicts).toEqual(
          checksums.map((own) => (right === undefined ? "none" : own === right ? "fine" : "minority")),
        );
      }),
    );
  });
});
