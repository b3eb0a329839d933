import { expect, it } from "vitest";
import { chooseFaults, victimsOf } from "../../src/chaos/faults.ts";

const membersOf = (count: number) => Array.from({ length: count }, (_, n) => ({ name: `n${n}`, leader: n === 1 }));

it.each([3, 4, 5, 9])("without --outage, each fault takes down one of %i members", (count) => {
  for (const fault of chooseFaults({ drain: true, deleteVolumes: true }, count))
    for (const draw of [0, 0.5, 0.999]) {
      const victims = victimsOf(fault, membersOf(count), draw);
      expect(victims.map((name) => name === "n1")).toEqual([fault.whom === "the leader"]);
    }
});

it.each([
  [{}, ["stop", "kill"]],
  [{ outage: true }, ["stop", "kill"]],
  [{ drain: true }, ["stop", "kill", "drain"]],
  [{ deleteVolumes: true }, ["stop", "kill", "wipe"]],
  [{ watch: true }, []],
] as const)("the flags %j allow only %j", (flags, methods) => {
  expect(new Set(chooseFaults(flags, 3).map(({ method }) => method))).toEqual(new Set(methods));
});

it.each([1, 2])("a cluster of %i needs --outage, and never loses a volume", (count) => {
  expect(() => chooseFaults({}, count)).toThrow("Add --outage");
  expect(() => chooseFaults({ outage: true, deleteVolumes: true }, count)).toThrow("does not survive");
});
