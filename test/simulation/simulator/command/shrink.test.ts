import { expect, it } from "vitest";
import { readFlags, replayCommand } from "../../../../src/simulation/simulator/command/flags.ts";
import { shrink } from "../../../../src/simulation/simulator/command/shrink.ts";
import { drawPlan, FAULTS, type PlanOverrides } from "../../../../src/simulation/simulator/plan.ts";

/** A seed with many members, clients and faults to leave out. */
const SEED = Array.from({ length: 200 }, (_, seed) => seed).find((seed) => {
  const { size, clients, faults } = drawPlan(seed);
  return size >= 5 && clients >= 8 && faults.kill > 0 && faults.burst > 0;
}) as number;

it("removes everything that the failure does not need", async () => {
  const needsKills = async (overrides: PlanOverrides): Promise<string | null> => {
    const { faults, clients, faultPhaseMs, size } = drawPlan(SEED, overrides);
    return faults.kill > 0 && clients >= 2 && faultPhaseMs >= 3_000 && size >= 3 ? "Violation" : null;
  };
  const smaller = await shrink(SEED, {}, needsKills);
  const plan = drawPlan(SEED, smaller);
  expect(FAULTS.filter((fault) => plan.faults[fault] > 0)).toEqual(["kill"]);
  expect(plan).toMatchObject({ clients: 2, size: 3, spares: 0, sessions: 0, keys: 1, unhealedPartition: "whole" });
  expect(plan.faultPhaseMs).toBeLessThan(5_000);
});

it("does not switch to another failure", async () => {
  const otherWithoutKills = async (overrides: PlanOverrides): Promise<string> =>
    drawPlan(SEED, overrides).faults.kill > 0 ? "Violation" : "NoProgress";
  expect(drawPlan(SEED, await shrink(SEED, {}, otherWithoutKills)).faults.kill).toBeGreaterThan(0);
});

it("leaves a passing run unchanged", async () => {
  expect(await shrink(SEED, { size: 3 }, async () => null)).toEqual({ size: 3 });
});

it("prints a command that parses back to the same overrides", () => {
  const overrides: PlanOverrides = {
    size: 3,
    spares: 0,
    faultPhaseMs: 1_500,
    clients: 2,
    sessions: 0,
    keys: 1,
    perSecond: 20,
    longValueBytes: 100_000,
    latencyProfile: "rtt=0/110+at=5,sync=250",
    livenessFault: "hungDisk",
    unhealedPartition: "hub",
    without: ["kill", "network"],
  };
  const words = replayCommand(7, overrides).replace("npm run sim -- ", "").split(" ");
  expect(readFlags(["node", "sim", ...words])).toMatchObject({ seed: 7, overrides });
  expect(replayCommand(7, { without: [] })).toBe("npm run sim -- --seed 7");
});
