import { describe, expect, it } from "vitest";
import { plan } from "../../../src/controller/plan/plan.ts";
import { claim, condition, member, NOW_MS, observe, planned, pod, replaced } from "./observation.ts";

describe("volumes", () => {
  it("are deleted together with the cluster only if that is the policy", () => {
    const storage = { size: "1Gi", whenDeleted: "Delete" } as const;
    expect(planned(observe({ spec: { storage } }))).toEqual([
      "own data-demo-0 true",
      "own data-demo-1 true",
      "own data-demo-2 true",
    ]);
    // Otherwise Kubernetes would delete them with the paused cluster, although the spec says Retain.
    expect(
      planned(observe({ spec: { paused: true } }, { claims: [claim(0, { owned: true }), claim(1), claim(2)] })),
    ).toEqual(["own data-demo-0 false"]);
    expect(planned(observe({}, { claims: [claim(0, { owned: true }), claim(1), claim(2)] }))).toEqual([
      "own data-demo-0 false",
    ]);
  });

  it("are reported if an install finds only the files of a removed member", () => {
    const members = [member(0, { cluster: null }), member(1, { role: "removed" }), member(2, { cluster: null })];
    const observed = observe({}, { members, bootstrap: null, configuration: null });
    expect(JSON.stringify(plan(observed).status)).toMatch(/left over from an earlier install.*start afresh/);
  });

  it("are asked to grow once an hour if somebody changes them back, and at once when the spec changes", () => {
    const asked = (size: string, minutesAgo: number): ReturnType<typeof claim>["askedFor"] => ({
      size,
      atMs: NOW_MS - minutesAgo * 60_000,
    });
    const tried = (size: string, askedFor: ReturnType<typeof asked>): (string | number)[] => {
      const claims = [0, 1, 2].map((ordinal) => claim(ordinal, { askedFor }));
      const observed = observe({ spec: { storage: { size } } }, { claims });
      const resized = planned(observed).filter((step) => step.startsWith("resizeClaim"));
      return [resized.length, condition(observed, "Degraded")];
    };
    expect(tried("2Gi", null)).toEqual([3, "False AsExpected"]);
    expect(tried("2Gi", asked("2048Mi", 59))).toEqual([0, "True ObjectConflict"]);
    expect(tried("2Gi", asked("2048Mi", 60))).toEqual([3, "True ObjectConflict"]);
    expect(tried("3Gi", asked("2Gi", 1))).toEqual([3, "False AsExpected"]);
  });

  it("that are bound are announced to the scheduler every 10 s, while it still leaves their pod waiting for them", () => {
    const waiting = (ageSeconds: number, changes: Parameters<typeof claim>[1] = {}): string[] => {
      const observed = observe({});
      const unscheduled = pod(1, {
        running: false,
        ready: false,
        waiting: "Unschedulable",
        unscheduledForVolume: true,
        createdMs: NOW_MS - 1_000 * ageSeconds,
      });
      return planned({
        ...observed,
        pods: replaced(observed.pods, unscheduled),
        claims: replaced(observed.claims, claim(1, changes)),
      }).filter((step) => step.startsWith("touchClaim"));
    };
    expect(waiting(9)).toEqual([]);
    expect(waiting(10)).toEqual(["touchClaim data-demo-1"]);
    expect(waiting(60, { bound: false })).toEqual([]);
    expect(waiting(60, { schedulingRetriedMs: NOW_MS - 9_000 })).toEqual([]);
    expect(waiting(60, { schedulingRetriedMs: NOW_MS - 10_000 })).toEqual(["touchClaim data-demo-1"]);
  });
});
