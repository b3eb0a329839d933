import { describe, expect, it } from "vitest";
import type { Observed } from "../../../src/controller/plan/observed.ts";
import { condition, configuration, member, NOW_MS, observe, replaced, voter } from "./observation.ts";

describe("members that run but elect no leader", () => {
  const leaderless = (seconds: number, changes: Partial<Observed> = {}): Observed => {
    const lastTransitionTime = new Date(NOW_MS - seconds * 1_000).toISOString();
    const ready = { type: "Ready", status: "False", reason: "NoQuorum", message: "", observedGeneration: 1 } as const;
    return observe(
      { status: { conditions: [{ ...ready, lastTransitionTime }] } },
      {
        configuration: configuration([voter(0), voter(1), voter(2)], {
          fromLeader: false,
          pending: null,
          leader: null,
        }),
        ...changes,
      },
    );
  };

  it("are reported after 30 s", () => {
    expect(condition(leaderless(10), "Degraded")).toBe("False AsExpected");
    expect(condition(leaderless(40), "Degraded")).toBe("True NoLeader");
    expect(condition(leaderless(40, { members: [member(0)] }), "Degraded")).toBe("False AsExpected");
  });
});

describe("a member that the kernel keeps throttling because of its CPU limit", () => {
  it("is reported", () => {
    const healthy = observe({});
    const throttled = (share: number): Observed => ({
      ...healthy,
      members: replaced(healthy.members, member(1, { cpuThrottled: share })),
    });
    expect(condition(throttled(0.1), "Degraded")).toBe("False AsExpected");
    expect(condition(throttled(0.4), "Degraded")).toBe("True CpuThrottled");
  });
});
