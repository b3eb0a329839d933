import { expect, it } from "vitest";
import { compareMemberNames } from "../../src/paxos/ids.ts";

it("sorts the numbers in members' names by their value, and ignores case", () => {
  const names = ["a", "B", "n2", "n10", "synod-0", "synod-9", "synod-10", "zone1-n10", "zone2-n3", "zone2-n11"];
  expect(names.toReversed().sort(compareMemberNames)).toEqual(names);
});
