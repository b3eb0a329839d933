import { afterEach, describe, expect, it, vi } from "vitest";
import { Member } from "../../../src/engine/member/member.ts";
import { drainPromises } from "../../../src/simulation/simulator/drain-promises.ts";
import { Faults } from "../../../src/simulation/simulator/faults.ts";
import { simulateStore } from "../../../src/simulation/simulator/simulation.ts";
import { SlowCluster } from "../../engine/member/slow-cluster.ts";

const SHORT = {
  size: 3,
  spares: 0,
  faultPhaseMs: 0,
  perSecond: 5,
  latencyProfile: "fast",
  livenessFault: "none",
} as const;

afterEach(() => vi.restoreAllMocks());

describe("the end of a run finds", () => {
  const run = () => simulateStore({ seed: 1, drainPromises, overrides: SHORT });

  it("a request that a member holds for ever", async () => {
    const { queues } = Member.prototype;
    vi.spyOn(Member.prototype, "queues").mockImplementation(function (this: Member) {
      return { ...queues.call(this), memberRequests: 1 };
    });
    await expect(run()).rejects.toThrow(/queues did not empty .* member 1 has 1 in memberRequests/);
  });

  it("a voter that cannot take over from the leader", async () => {
    vi.spyOn(Member.prototype, "requestMembers").mockImplementation(() => {});
    await expect(run()).rejects.toThrow("did not become the leader");
  });
});

describe("slow jobs", () => {
  it("occur in a run with the fault `slowJobs`", async () => {
    const jobMs = vi.spyOn(Faults.prototype, "jobMs");
    const overrides = { ...SHORT, faultPhaseMs: 10_000, perSecond: 50 };
    const { faults } = await simulateStore({ seed: 2, drainPromises, overrides });
    expect(faults["slowJobs"]).toBeGreaterThan(0);
    expect(jobMs.mock.results.some(({ value }) => value > 0)).toBe(true);
  });

  it("delay the start of a member, which replays its WAL", async () => {
    let jobMs = 0;
    const cluster = await SlowCluster.start("rtt=0,sync=0", { jobMs: () => jobMs });
    jobMs = 1_000;
    cluster.kill(cluster.followers[0])();
    expect(await cluster.until(() => cluster.members.length === 3)).toBeGreaterThanOrEqual(jobMs);
  });
});
