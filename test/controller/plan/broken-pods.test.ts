import { expect, it } from "vitest";
import type { ObservedMember, ConfiguredMember } from "../../../src/controller/plan/observed.ts";
import { condition, configuration, member, NOW_MS, observe, planned, pod, replaced, voter } from "./observation.ts";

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
  expect(condition(observed, "Degraded")).toBe("True MemberFailing");
});

it("a pod whose volume has turned read-only is replaced, even without a majority, but not again at once", () => {
  const readOnly = "SYNOD_ERR_DISK: EROFS: read-only file system, access '/var/lib/synod/data/lock'";
  const planFor = (explanation: string, ageMs: number): string[] => {
    const crashed = { running: false, ready: false, explanation, createdMs: NOW_MS - ageMs };
    const pods = [pod(0), pod(1, crashed), pod(2, crashed)];
    return planned(observe({}, { configuration: null, members: [member(0)], pods }));
  };
  expect(planFor(readOnly, 300_000)).toEqual(["deletePod demo-1"]);
  expect(planFor(readOnly, 299_000)).toEqual([]);
  expect(planFor("SYNOD_ERR_NO_SPACE: no space for a new WAL segment", 300_000)).toEqual([]);
});
