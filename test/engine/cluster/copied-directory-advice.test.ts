import { expect, it } from "vitest";
import { explainOldCopies } from "../../../src/engine/cluster/copied-directory-advice.ts";

const VOTERS = ["a", "b", "c"].map((name) => ({ id: name, name }));
const intact = (name: string, chosen: number) => ({ id: name, name, chosen, fence: null });
const copy = (name: string, chosen: number) => ({
  ...intact(name, 0),
  fence: { kind: "copied", reason: "", chosen } as const,
});

it.each([
  ["the intact member", [copy("a", 5), copy("b", 6), intact("c", 7)], "c"],
  ["a copy that has more", [copy("a", 5), copy("b", 8), intact("c", 7)], "b"],
  ["the intact member in a tie", [copy("a", 7), copy("b", 7), intact("c", 7)], "c"],
  ["only a voter", [intact("learner", 9), copy("a", 6), copy("b", 5)], "a"],
  ["nobody while a quorum may be left", [copy("a", 5), intact("b", 7)], undefined],
])("a recovery after a restore of volumes starts from %s", (_, answers, newest) => {
  expect(explainOldCopies(VOTERS, answers)?.newest).toBe(newest);
});
