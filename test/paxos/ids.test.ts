import { expect, it } from "vitest";
import { clusterId, firstStateVersion, isClusterId, isMemberId } from "../../src/paxos/ids.ts";

const DIGITS = "0123456789abcdef".repeat(2);

it("a cluster id says with which version the state starts", () => {
  for (const version of [1, 2, 10, 999]) expect(firstStateVersion(clusterId(DIGITS, version))).toBe(version);
  expect(clusterId(DIGITS, 1)).toBe(DIGITS);
});

it("releases that know only version 1 reject other cluster ids as malformed: they check them like member ids", () => {
  expect([isMemberId(clusterId(DIGITS, 1)), isMemberId(clusterId(DIGITS, 2))]).toEqual([true, false]);
});

it.each(["-v1", "-v0", "-v02", "-v", "-v2 ", "-v1000", "2", "-2"])(
  "%j is not a valid suffix of a cluster id",
  (end) => {
    expect(isClusterId(DIGITS + end)).toBe(false);
  },
);
