import { expect, it } from "vitest";
import { nextJoinStep } from "../../../src/engine/membership/learner-promotion.ts";

const NEW_MEMBER = { id: "new", name: "c", address: "c:1" };
const OWN = { ...NEW_MEMBER, role: "learner", caughtUp: true } as const;
const OLD_VOTER = { ...OWN, id: "old", role: "voter" } as const;
/** Neither a voter of the same name nor a learner of another name changes a step. */
const BYSTANDERS = [OLD_VOTER, { ...OWN, id: "other", name: "d" }];
const ADD = { type: "add", id: "new", address: "c:1" };
const REMOVE = { type: "removeStale", id: "lost" };

it.each([
  // The list has, the step without a bootstrap record, and the step with one.
  ["no trace of the new member", [], ADD, { type: "wasRemoved" }],
  ["another learner of its name", [{ ...OWN, id: "lost" }], REMOVE, REMOVE],
  ["it as a silent learner", [{ ...OWN, caughtUp: null }], ADD, { type: "catchUp" }],
  ["it as a learner that lags", [{ ...OWN, caughtUp: false }], ADD, { type: "catchUp" }],
  ["it as a learner that has caught up", [OWN], ADD, { type: "promote", id: "new", replaces: "old" }],
  ["it as a voter", [{ ...OWN, role: "voter" }], ADD, { type: "done" }],
  ["it as a voter that lags", [{ ...OWN, role: "voter", caughtUp: false }], ADD, { type: "done" }],
] as const)("a join goes on from a list that has %s", (_, listed, ...steps) => {
  for (const members of [listed, [...BYSTANDERS, ...listed]]) {
    const stepOf = (bootstrapped: boolean) => nextJoinStep({ ...NEW_MEMBER, bootstrapped, replaces: "old" }, members);
    expect([false, true].map(stepOf)).toEqual(steps);
  }
});

it("a new member takes the place of its namesake only if the caller says so", () => {
  expect(nextJoinStep({ ...NEW_MEMBER, bootstrapped: true }, [OLD_VOTER, OWN])).toEqual({ type: "promote", id: "new" });
});
