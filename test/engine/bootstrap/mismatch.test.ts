import { expect, it } from "vitest";
import { describeMismatch, parsePeers } from "../../../src/engine/bootstrap/peer-list.ts";
import { memberIdOf, memberInfo } from "../../../src/simulation/scenario/names.ts";

const REPLACING = { voters: [2, 1].map(memberInfo), learners: [{ ...memberInfo(1), id: memberIdOf(9) }], removed: [] };

it.each([1, 9])("a replacement is no mismatch for the id %i", (self) => {
  expect(describeMismatch(memberIdOf(self), parsePeers("1=1:1,2=2:1"), REPLACING)).toBeNull();
});

it.each([
  ["1=1:1", /^Its list lacks 2=2:1\./],
  ["1=1:1,2=2:1,3=3:1", /^Its cluster lacks the listed 3=3:1\./],
  ["1=1:1,2=2:2", /cluster lacks the listed 2=2:2\..*list lacks 2=2:1\./],
])("a member says how the list %s differs from its cluster", (list, sentence) => {
  expect(describeMismatch(memberIdOf(1), parsePeers(list), REPLACING)).toMatch(sentence);
});
