import { expect, it } from "vitest";
import type { ObservedMember, ConfiguredMember } from "../../../src/controller/plan/observed.ts";
import { condition, configuration, member, observe, planned, pod, replaced, voter } from "./observation.ts";

const dead = (ordinal: number): ConfiguredMember => voter(ordinal, { live: false, caughtUp: false, leader: false });
const disk = { kind: "disk", reason: "EIO." } as const;
const fenced = (ordinal: number): ObservedMember => member(ordinal, { role: "fenced", fence: disk });
const membersWith = (...changed: ObservedMember[]): ObservedMember[] =>
  replaced([member(0), member(1), member(2)], ...changed);

it("a member that stays up after its disk failed is reported, and keeps its pod", () => {
  const observed = observe(
    {},
    {
      configuration: configuration([voter(0), voter(1), dead(2)]),
      members: membersWith(fenced(2)),
      pods: [pod(0), pod(1), pod(2, { ready: false })],
    },
  );
  expect(planned(observed)).toEqual([]);
  expect(condition(observed, "Degraded")).toBe("True MemberFenced");
});
