import { expect, it } from "vitest";
import { isConfiguration } from "../../src/paxos/configuration.ts";
import { members } from "./lone-core.ts";

it("a configuration names no member twice, because that member would have two votes", () => {
  expect(isConfiguration(members([1, 2], [3], [4]))).toBe(true);
  for (const twice of [members([1, 1, 2]), members([1, 2], [2]), members([1, 2], [], [2])])
    expect(isConfiguration(twice)).toBe(false);
});
